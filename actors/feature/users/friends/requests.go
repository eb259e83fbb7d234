package friends

import (
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

func sendRequest(tx *entity.Tx, req *pb.SendFriendRequest) (*pb.SendFriendResponse, error) {
	if !enabled.Of(tx) {
		return nil, errFriendsDisabled
	}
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
		return nil, errFriendRequestToBlockedUser
	case user.IsFriend(tx, other) || alive && known.Sent:
		return &pb.SendFriendResponse{}, nil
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

// send stores an outgoing request and forwards it to the pair's entity.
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

// tellPair sends this user's action to the pair's entity.
func tellPair(tx *entity.Tx, other string, req *pb.DecideFriendRequest) {
	account, _ := user.Accounts.Get(tx)
	req.By = account.GetUserId()
	req.About = other
	user.AddPairDataLocation(tx, req.By, other)
	tx.Tell(entity.Conversation(tx.Self().Tenant, tx.DirectNumber(req.By, other)), req)
}

// mayAsk enforces the sender's limits on wrong answers, daily requests, pending requests and friends. It
// runs on the sender's entity, so concurrent requests from several devices cannot exceed them.
func mayAsk(tx *entity.Tx, other entity.Caller) error {
	made := 0
	wrong := 0
	open := 0
	for _, a := range recentAttempts(tx) {
		made++
		if a.Wrong && a.User == other.Number {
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
		return errTooManyWrongFriendAnswers.With(wrong)
	case made >= maxAsked.Of(tx):
		return errTooManyFriendRequests.With(made)
	case open >= maxPending.Of(tx):
		return errTooManyPendingFriendRequests.With(open)
	}
	return requireRoom(tx)
}

func requireRoom(v entity.Viewer) error {
	if n := user.Friends.Count(v, nil); n >= maxFriends.Of(v) {
		return errTooManyFriends.With(n)
	}
	return nil
}

// recentAttempts returns the attempts of the last 24 hours. It drops attempts dated in the future, which
// were stored while the clock was ahead.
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

// putRequest stores a request and sets its expiry timer.
func putRequest(tx *entity.Tx, other uint64, p *pb.PendingFriend) {
	key := pb.PendingFriendKey{User: other}
	pending.Put(tx, key, p)
	tx.TellAt(key.AppendTo(nil), time.UnixMilli(p.Until), &pb.ExpireFriendRequest{User: other})
}

// deleteRequest deletes a request, its expiry timer and its notice.
func deleteRequest(tx *entity.Tx, other uint64) {
	key := pb.PendingFriendKey{User: other}
	pending.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireFriendRequest{})
	user.RemovePersonNotice(tx, pb.PersonNotice_FRIEND_REQUEST, other)
}

// deleteFriend deletes this user's side of a friendship, and its notice.
func deleteFriend(tx *entity.Tx, other uint64) {
	user.Friends.Delete(tx, pb.FriendKey{User: other})
	user.RemovePersonNotice(tx, pb.PersonNotice_FRIEND_ACCEPTED, other)
	user.RemovePersonNotice(tx, pb.PersonNotice_NEW_FRIEND, other)
}

// expireRequest deletes an expired request, or attempts older than a day. It emits no FriendChanged, because
// clients already know the expiry time.
func expireRequest(tx *entity.Tx, req *pb.ExpireFriendRequest) (*pb.ExpireFriendResponse, error) {
	if req.User == 0 {
		if left := recentAttempts(tx); len(left) == 0 {
			attempts.Delete(tx)
		} else { // The timer fired early.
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
		user.RemovePersonNotice(tx, pb.PersonNotice_FRIEND_REQUEST, req.User)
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
		return nil, user.ErrRequestNotFound
	}
	return &pb.AcceptFriendResponse{}, agree(tx, other)
}

// agree accepts other's request. The request stays pending until the pair's entity confirms the
// friendship.
func agree(tx *entity.Tx, other entity.Caller) error {
	if err := requireRoom(tx); err != nil {
		return err
	}
	tellPair(tx, other.User, &pb.DecideFriendRequest{Decision: pb.DecideFriendRequest_ACCEPT})
	return nil
}

// find checks that the caller owns this account, and returns the other user with the given ID.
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

// unfriend deletes this user's side of a friendship or request. The pair's entity then updates the other
// user.
func unfriend(tx *entity.Tx, other entity.Caller, why pb.DecideFriendRequest_Decision) {
	if user.IsFriend(tx, other) || pending.Has(tx, pb.PendingFriendKey{User: other.Number}) {
		deleteFriend(tx, other.Number)
		deleteRequest(tx, other.Number)
		tx.Emit(&pb.FriendChanged{UserId: other.User, State: pb.FriendChanged_NO_FRIEND})
	}
	tellPair(tx, other.User, &pb.DecideFriendRequest{Decision: why})
}

// onPersonBlocked always notifies the pair's entity, because a request from the blocked user may be in
// flight.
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
