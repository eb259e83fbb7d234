package friends

import (
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

func sendRequest(tx *entity.Tx, req *pb.SendFriendRequest) (*pb.SendFriendResponse, error) {
	other, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	if err := validateText(append(slices.Clone(req.Answers), req.Text)...); err != nil {
		return nil, err
	}
	known, _ := pending.Get(tx, pb.PendingFriendKey{User: other.Number})
	switch alive := isPending(known, tx.Now()); {
	case user.HasBlocked(tx, other):
		return nil, entity.Errorf(entity.Denied, "you have blocked this person: unblock them first")
	case user.IsFriend(tx, other) || alive && known.Sent:
		return &pb.SendFriendResponse{}, nil // Nothing changes, so there is no event.
	case alive:
		return &pb.SendFriendResponse{}, agree(tx, other)
	}
	if err := mayAsk(tx, other); err != nil {
		return nil, err
	}
	said, err := entity.Ask[*pb.ApplyFriendRulesResponse](tx, &pb.ApplyFriendRulesRequest{UserId: req.UserId, Answers: req.Answers, Minor: user.IsMinor(tx)})
	if err != nil {
		return nil, err
	}
	recordAttempt(tx, other, said.Wrong)
	if said.Wrong {
		return &pb.SendFriendResponse{Wrong: true}, nil
	}
	send(tx, other, req, said)
	return &pb.SendFriendResponse{}, nil
}

// send stores a request and passes it on to the pair.
func send(tx *entity.Tx, other entity.Caller, req *pb.SendFriendRequest, said *pb.ApplyFriendRulesResponse) {
	until := tx.Now().Add(requestTTL.Of(tx)).UnixMilli()
	putRequest(tx, other.Number, &pb.PendingFriend{UserId: other.User, Sent: true, At: tx.Now().UnixMilli(), Until: until, Text: req.Text})
	tx.Emit(&pb.FriendChanged{UserId: other.User, State: pb.FriendChanged_ASKED})
	if said.Unheard {
		return
	}
	theirs := &pb.PendingFriend{UserId: tx.Caller().User, At: tx.Now().UnixMilli(), Until: until, Text: req.Text}
	if said.WithoutText {
		theirs.Text = ""
	}
	if said.Reads {
		theirs.Answers = req.Answers
	}
	decision := pb.DecideFriendRequest_ASK
	if said.Joins {
		decision = pb.DecideFriendRequest_JOIN
	}
	tellPair(tx, other.User, &pb.DecideFriendRequest{Decision: decision, Request: theirs})
}

// tellPair tells the pair what the user of this entity has decided.
func tellPair(tx *entity.Tx, other string, req *pb.DecideFriendRequest) {
	account, _ := user.Accounts.Get(tx)
	req.By, req.About = account.GetUserId(), other
	user.AddPairDataLocation(tx, req.By, other)
	tx.Tell(entity.Conversation(tx.Self().Tenant, tx.DirectNumber(req.By, other)), req)
}

// mayAsk returns an error if the user has asked too many people, has too many friends, or has
// answered this person wrongly too often. It counts rows of this entity, so requests from several
// devices at once cannot exceed the limits.
func mayAsk(tx *entity.Tx, other entity.Caller) error {
	made, wrong, open := 0, 0, 0
	for _, a := range recentAttempts(tx) {
		if made++; a.Wrong && a.User == other.Number {
			wrong++
		}
	}
	for _, p := range pending.Scan(tx, nil) {
		if p.Sent && isPending(p, tx.Now()) {
			open++
		}
	}
	switch {
	case wrong >= maxWrong:
		return entity.Errorf(entity.TooLarge, "you have given this person %d wrong answers; try again tomorrow", wrong)
	case made >= maxAsked.Of(tx):
		return entity.Errorf(entity.TooLarge, "you have asked %d people within a day; try again tomorrow", made)
	case open >= maxPending.Of(tx):
		return entity.Errorf(entity.TooLarge, "%d people have not answered you yet; withdraw some of your requests first", open)
	}
	return requireRoom(tx)
}

func requireRoom(v entity.Viewer) error {
	if n := user.Friends.Count(v, nil); n >= maxFriends.Of(v) {
		return entity.Errorf(entity.TooLarge, "you have %d friends, which is the limit; remove somebody first", n)
	}
	return nil
}

// recentAttempts returns the attempts of the last 24 hours. After the server's clock was ahead, it leaves
// out those of that time.
func recentAttempts(tx *entity.Tx) []*pb.FriendAttempts_Attempt {
	row := attempts.Edit(tx)
	return slices.DeleteFunc(row.Attempts, func(a *pb.FriendAttempts_Attempt) bool {
		age := tx.Now().Sub(time.UnixMilli(a.At))
		return age < 0 || age >= day
	})
}

// recordAttempt stores an attempt for a day.
func recordAttempt(tx *entity.Tx, other entity.Caller, wrong bool) {
	made := append(recentAttempts(tx), &pb.FriendAttempts_Attempt{User: other.Number, At: tx.Now().UnixMilli(), Wrong: wrong})
	attempts.Put(tx, &pb.FriendAttempts{Attempts: made})
	tx.TellAt(nil, tx.Now().Add(day), &pb.ExpireFriendRequest{})
}

// putRequest stores a request until it ends.
func putRequest(tx *entity.Tx, other uint64, p *pb.PendingFriend) {
	key := pb.PendingFriendKey{User: other}
	pending.Put(tx, key, p)
	tx.TellAt(key.AppendTo(nil), time.UnixMilli(p.Until), &pb.ExpireFriendRequest{User: other})
}

// deleteRequest deletes a request, if there is one.
func deleteRequest(tx *entity.Tx, other uint64) {
	key := pb.PendingFriendKey{User: other}
	pending.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireFriendRequest{})
}

// expireRequest deletes a request that has ended, or the attempts of yesterday. There is no event: devices
// know when a request ends.
func expireRequest(tx *entity.Tx, req *pb.ExpireFriendRequest) (*pb.ExpireFriendResponse, error) {
	if req.User == 0 {
		if left := recentAttempts(tx); len(left) == 0 {
			attempts.Delete(tx)
		} else { // The timer came early.
			tx.TellAt(nil, time.UnixMilli(left[len(left)-1].At).Add(day), req)
		}
		return &pb.ExpireFriendResponse{}, nil
	}
	key := pb.PendingFriendKey{User: req.User}
	switch p, ok := pending.Get(tx, key); {
	case !ok:
	case isPending(p, tx.Now()):
		putRequest(tx, req.User, p)
	default:
		pending.Delete(tx, key)
	}
	return &pb.ExpireFriendResponse{}, nil
}

func accept(tx *entity.Tx, req *pb.AcceptFriendRequest) (*pb.AcceptFriendResponse, error) {
	other, err := find(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	p, _ := pending.Get(tx, pb.PendingFriendKey{User: other.Number})
	switch {
	case user.IsFriend(tx, other):
		return &pb.AcceptFriendResponse{}, nil
	case p.GetSent() || !isPending(p, tx.Now()):
		return nil, entity.Errorf(entity.NotFound, "there is no request from this person; they may have withdrawn it")
	}
	return &pb.AcceptFriendResponse{}, agree(tx, other)
}

// agree accepts the request of somebody. It stays until the pair confirms the friendship.
func agree(tx *entity.Tx, other entity.Caller) error {
	if err := requireRoom(tx); err != nil {
		return err
	}
	tellPair(tx, other.User, &pb.DecideFriendRequest{Decision: pb.DecideFriendRequest_ACCEPT})
	return nil
}

// find returns the person whom a request is about, if the caller is the user.
func find(tx *entity.Tx, id string) (entity.Caller, error) {
	if err := user.RequireSelf(tx); err != nil {
		return entity.Caller{}, err
	}
	return user.RequireOther(tx, id)
}

func decline(tx *entity.Tx, req *pb.DeclineFriendRequest) (*pb.DeclineFriendResponse, error) {
	other, err := find(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if p, ok := pending.Get(tx, pb.PendingFriendKey{User: other.Number}); ok && !p.Sent {
		unfriend(tx, other, pb.DecideFriendRequest_DECLINE)
	}
	return &pb.DeclineFriendResponse{}, nil
}

func withdraw(tx *entity.Tx, req *pb.WithdrawFriendRequest) (*pb.WithdrawFriendResponse, error) {
	other, err := find(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if p, _ := pending.Get(tx, pb.PendingFriendKey{User: other.Number}); p.GetSent() {
		unfriend(tx, other, pb.DecideFriendRequest_WITHDRAW)
	}
	return &pb.WithdrawFriendResponse{}, nil
}

func remove(tx *entity.Tx, req *pb.RemoveFriendRequest) (*pb.RemoveFriendResponse, error) {
	other, err := find(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if user.IsFriend(tx, other) {
		unfriend(tx, other, pb.DecideFriendRequest_REMOVE)
	}
	return &pb.RemoveFriendResponse{}, nil
}

// unfriend ends what is between the user and somebody else. The pair, which is told, ends it for the
// other one.
func unfriend(tx *entity.Tx, other entity.Caller, why pb.DecideFriendRequest_Decision) {
	if user.IsFriend(tx, other) || pending.Has(tx, pb.PendingFriendKey{User: other.Number}) {
		user.Friends.Delete(tx, pb.FriendKey{User: other.Number})
		deleteRequest(tx, other.Number)
		tx.Emit(&pb.FriendChanged{UserId: other.User, State: pb.FriendChanged_NO_FRIEND})
	}
	tellPair(tx, other.User, &pb.DecideFriendRequest{Decision: why})
}

// onPersonBlocked tells the pair in any case: a request of the other one may be on its way.
func onPersonBlocked(tx *entity.Tx, e *pb.PersonBlocked) error {
	other, err := user.RequireOther(tx, e.UserId)
	if err == nil {
		unfriend(tx, other, pb.DecideFriendRequest_BLOCK)
	}
	return err
}

func onPersonUnblocked(tx *entity.Tx, e *pb.PersonUnblocked) error {
	tellPair(tx, e.UserId, &pb.DecideFriendRequest{Decision: pb.DecideFriendRequest_UNBLOCK})
	return nil
}
