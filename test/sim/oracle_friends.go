package sim

import (
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The pool of phone numbers in tokens is small, so that numbers get reassigned between users.
const (
	firstNumber  = uint64(15550000000)
	phoneNumbers = uint64(4)
)

// planFriendship plans many concurrent friendship calls between two users. Random calls rarely involve the
// same pair.
func (d *driver) planFriendship() {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	pair := d.shuffledUsers()[:2]
	decide := func(who int, name string) {
		method := d.w.reg.ByName(name)
		d.useHints(method.Feature)
		req := method.New()
		d.fill(req.ProtoReflect(), 0)
		if ask, ok := req.(*pb.SendFriendRequest); ok && !d.oneIn(4) {
			ask.Answers = nil // Most users have no screening questions.
		}
		if about := req.ProtoReflect().Descriptor().Fields().ByName("user_id"); about != nil {
			req.ProtoReflect().Set(about, protoreflect.ValueOfString(pair[1-who]))
		}
		d.planFor(t, pair[who], name, req)
	}
	for range 1 + d.w.rng.IntN(4) {
		who := d.w.rng.IntN(2)
		decide(who, "Friends.SendRequest")
		for range d.w.rng.IntN(3) {
			decide(d.w.rng.IntN(2), d.pick("Friends.SendRequest", "Friends.Decline", "Friends.Withdraw", "Friends.Remove", "Friends.SetRules"))
		}
		decide(1-who, "Friends.Accept")
		decide(who, "Friends.Tag")
		decide(d.w.rng.IntN(2), d.pick("Friends.Accept", "Friends.Remove", "Privacy.Unblock"))
	}
	who := d.w.rng.IntN(2) // Race a block against a new friendship.
	d.planFor(t, pair[who], "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
	decide(1-who, "Friends.SendRequest")
	decide(who, "Privacy.Block")
}

// planBackendUsers plans a server key's changes to two users, and races a block against their friendship.
func (d *driver) planBackendUsers() {
	pair := d.shuffledUsers()[:2]
	t := d.signInCaller(pair[0]).Tenant
	for _, id := range pair {
		d.planOwn(entity.UserCaller(t, id, d.pick(devices...)), &pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix()})
	}
	d.pause()
	key := entity.KeyCaller(t, "shop", "")
	d.planOwn(key, &pb.SetUserMetadataRequest{UserId: pair[0], Attributes: []*pb.UserAttribute{{Key: "city", Value: "Oslo"}}})
	d.planOwn(key, &pb.AddFriendRequest{UserId: pair[0], FriendUserId: pair[1]})
	d.planOwn(key, &pb.CheckFriendRequest{UserId: pair[0], FriendUserId: pair[1]})
	if d.oneIn(2) {
		d.planFor(t, pair[1], "Privacy.Block", &pb.BlockRequest{UserId: pair[0]})
	} else {
		d.planOwn(entity.KeyCaller(t, "shop", pair[0]), &pb.ActAsUserRequest{Method: "Users.Token", TokenSeconds: 25 * 3600})
	}
}

// planContactImport plans a scenario in which two users import every phone number, and one of them may
// then delete the imported contacts. Random calls rarely give the required consent first.
func (d *driver) planContactImport() {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	pair := d.shuffledUsers()[:2]
	book := &pb.ImportContactsRequest{}
	for n := range phoneNumbers {
		book.Contacts = append(book.Contacts, &pb.PhoneContact{PhoneNumber: fmt.Sprint("+", firstNumber+n), FirstName: d.pick("Ann", "Mum")})
	}
	for _, user := range pair {
		d.planFor(t, user, "Consents.Give", &pb.GiveConsentRequest{Purpose: "contacts", Version: 1})
		d.planFor(t, user, "Contacts.Import", book)
	}
	switch d.w.rng.IntN(3) {
	case 0:
		d.planFor(t, pair[0], "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "contacts"})
	case 1:
		d.planFor(t, pair[0], "Contacts.Forget", &pb.ForgetContactsRequest{})
	}
	d.planFor(t, pair[0], "Contacts.Import", book)
}

// compareFriends checks at quiescence that friendships are symmetric and that no friend is blocked.
func (d *driver) compareFriends() {
	w := d.w
	for _, name := range []string{"east", "west"} {
		tenant, _ := w.core.Tenant(name)
		friends, blocked := map[[2]string]bool{}, map[[2]string]bool{}
		for _, user := range userIDs {
			caller := entity.UserCaller(tenant, user, "")
			ask := func(method string, learn func(entity.Result)) {
				m := w.reg.ByName(method)
				w.core.Submit(&entity.Call{Method: m, To: caller.Ref(), Caller: caller, Req: m.New()}, learn)
			}
			ask("Friends.List", func(res entity.Result) {
				for _, f := range res.Reply.(*pb.ListFriendsResponse).Friends {
					friends[[2]string{user, f.UserId}] = true
				}
			})
			ask("Privacy.Blocked", func(res entity.Result) {
				for _, b := range res.Reply.(*pb.ListBlockedResponse).People {
					blocked[[2]string{user, b.UserId}] = true
				}
			})
		}
		w.settle()
		for pair := range friends {
			switch back := [2]string{pair[1], pair[0]}; {
			case !friends[back]:
				w.fail("the friendship between %s and %s is one-sided", pair[1], pair[0])
			case blocked[pair]:
				w.fail("%s has blocked %s, and they are friends", pair[0], pair[1])
			}
		}
	}
}
