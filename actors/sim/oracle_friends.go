package sim

import (
	"fmt"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The phone numbers that tokens have. There are few, so that they are given to others.
const (
	firstNumber  = uint64(15550000000)
	phoneNumbers = uint64(4)
)

// planFriendship plans what two people decide about their friendship, so that much of it is in progress at
// once. Random calls seldom name the same two people.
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
			ask.Answers = nil // Most people ask no questions.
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
	who := d.w.rng.IntN(2) // Somebody blocks a person who is just becoming their friend.
	d.planFor(t, pair[who], "Friends.SetRules", &pb.SetFriendRulesRequest{Rule: pb.FriendRules_AT_ONCE})
	decide(1-who, "Friends.SendRequest")
	decide(who, "Privacy.Block")
}

// planContactImport plans that two people import an address book in which everybody is, and that one of them
// then wants it to be deleted. Random calls seldom come after a consent.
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

// compareFriends compares the lists of friends when everybody has heard everything: both of two
// people are in the other's list or neither is, and nobody is there who was blocked.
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
				w.fail("%s is a friend of %s, who does not know it", pair[1], pair[0])
			case blocked[pair]:
				w.fail("%s has blocked %s, and they are friends", pair[0], pair[1])
			}
		}
	}
}
