package friends

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// decide applies one user's action on the pair's entity, and notifies the affected users.
func decide(tx *entity.Tx, req *pb.DecideFriendRequest) (*pb.DecideFriendResponse, error) {
	p := pairOf(tx, req.By, req.About)
	me := p.me
	other := p.other
	now := tx.Now().UnixMilli()
	switch req.Decision {
	case pb.DecideFriendRequest_ASK, pb.DecideFriendRequest_JOIN:
		switch {
		case me.Blocks || other.Blocks || me.FriendSince != 0: // To a blocked sender, the request appears pending.
		case req.Decision == pb.DecideFriendRequest_JOIN || other.AskedUntil > now:
			p.befriend()
		default:
			me.AskedUntil = req.Request.GetUntil()
			if me.QuietUntil <= now {
				p.tell(req.About, req.By, pb.FriendChanged_ASKS_YOU, req.Request)
			}
		}
	case pb.DecideFriendRequest_ACCEPT:
		if other.AskedUntil != 0 { // Zero if the request was just withdrawn.
			p.befriend()
		}
	case pb.DecideFriendRequest_DECLINE:
		other.QuietUntil = other.AskedUntil
		if me.FriendSince != 0 { // The decline raced with mutual requests that made them friends.
			p.unfriend()
		}
	case pb.DecideFriendRequest_WITHDRAW, pb.DecideFriendRequest_REMOVE:
		p.unfriend()
	case pb.DecideFriendRequest_BLOCK:
		p.unfriend()
		me.Blocks = true
		other.AskedUntil = 0
	case pb.DecideFriendRequest_UNBLOCK:
		me.Blocks = false
	}
	p.put()
	return &pb.DecideFriendResponse{}, nil
}

// A pair holds both sides of a friendship. The field me is the acting user's side.
type pair struct {
	*entity.Tx
	me, other *pb.FriendSide
}

func pairOf(tx *entity.Tx, me, other string) pair {
	side := func(id string) *pb.FriendSide {
		s := sides.Edit(tx, pb.FriendSideKey{User: entity.UserNumber(tx.Self().Tenant, id)})
		s.UserId = id
		return s
	}
	return pair{tx, side(me), side(other)}
}

// put stores each side, or deletes it if it has no state worth keeping.
func (p pair) put() {
	for _, s := range [][2]*pb.FriendSide{{p.me, p.other}, {p.other, p.me}} {
		key := pb.FriendSideKey{User: entity.UserNumber(p.Self().Tenant, s[0].UserId)}
		if s[0].AskedUntil != 0 || s[0].QuietUntil != 0 || s[0].Blocks || s[1].FriendSince != 0 || s[1].AskedUntil != 0 {
			sides.Put(p.Tx, key, s[0])
		} else if sides.Has(p.Tx, key) {
			sides.Delete(p.Tx, key)
		}
	}
}

// beforeForgetPerson ends an erased user's friendship or pending request, and notifies the other user.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	erased, known := sides.Get(tx, pb.FriendSideKey{User: req.User})
	if !known {
		return nil
	}
	for key, other := range sides.Scan(tx, nil) {
		if key.User != req.User && (erased.FriendSince != 0 || erased.AskedUntil != 0 || other.AskedUntil != 0) {
			tx.Tell(entity.User(tx.Self().Tenant, other.UserId), &pb.SyncFriendStateRequest{
				UserId: other.UserId, OtherId: erased.UserId, State: pb.FriendChanged_NO_FRIEND, Erased: true,
			})
		}
	}
	sides.DeleteAll(tx, nil)
	return nil
}

// befriend creates the friendship, unless either user has blocked the other.
func (p pair) befriend() {
	if p.me.Blocks || p.other.Blocks || p.me.FriendSince != 0 {
		return
	}
	for _, s := range []*pb.FriendSide{p.me, p.other} {
		s.FriendSince = p.Now().UnixMilli()
		s.AskedUntil = 0
		s.QuietUntil = 0
	}
	p.tell(p.me.UserId, p.other.UserId, pb.FriendChanged_FRIEND, nil)
	p.tell(p.other.UserId, p.me.UserId, pb.FriendChanged_FRIEND, nil)
}

// unfriend ends the friendship and cancels the acting user's request.
func (p pair) unfriend() {
	if p.me.FriendSince != 0 {
		p.tell(p.me.UserId, p.other.UserId, pb.FriendChanged_NO_FRIEND, nil)
	}
	if p.me.FriendSince != 0 || p.me.AskedUntil != 0 {
		p.tell(p.other.UserId, p.me.UserId, pb.FriendChanged_NO_FRIEND, nil)
	}
	p.me.FriendSince = 0
	p.other.FriendSince = 0
	p.me.AskedUntil = 0
}

func (p pair) tell(to, about string, state pb.FriendChanged_State, request *pb.PendingFriend) {
	p.Tell(entity.User(p.Self().Tenant, to), &pb.SyncFriendStateRequest{UserId: to, OtherId: about, State: state, Request: request})
}

// syncState applies the pair's state to one user's lists. If it races with a newer action by that user,
// the pair sends another update after processing that action.
func syncState(tx *entity.Tx, req *pb.SyncFriendStateRequest) (*pb.SyncFriendStateResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	other := tx.Person(req.OtherId)
	user.AddPairDataLocation(tx, req.UserId, req.OtherId)
	key := pb.FriendKey{User: other.Number}
	resp := &pb.SyncFriendStateResponse{}
	request, asked := pending.Get(tx, pb.PendingFriendKey(key))
	switch req.State {
	case pb.FriendChanged_FRIEND:
		if user.HasBlocked(tx, other) || user.IsFriend(tx, other) {
			return resp, nil
		}
		deleteRequest(tx, other.Number)
		user.Friends.Put(tx, key, &pb.Friend{UserId: req.OtherId, At: tx.Now().UnixMilli(), ByRule: !asked})
		switch {
		case tx.Caller().Number == tx.Self().ID: // This user's own action created the friendship.
		case request.GetSent():
			user.AddPersonNotice(tx, pb.PersonNotice_FRIEND_ACCEPTED, other)
		default:
			user.AddPersonNotice(tx, pb.PersonNotice_NEW_FRIEND, other)
		}
	case pb.FriendChanged_ASKS_YOU:
		if user.HasBlocked(tx, other) || !isPending(req.Request, tx.Now()) || inboxFull(tx) {
			return resp, nil
		}
		putRequest(tx, other.Number, req.Request)
		user.AddPersonNotice(tx, pb.PersonNotice_FRIEND_REQUEST, other)
	default:
		ends := asked && (!request.Sent || req.Erased)
		if !user.IsFriend(tx, other) && !ends {
			return resp, nil
		}
		deleteFriend(tx, other.Number)
		if ends {
			deleteRequest(tx, other.Number)
		}
	}
	tx.Emit(&pb.FriendChanged{UserId: req.OtherId, State: req.State})
	return resp, nil
}

// inboxFull reports whether the user has reached the limit of incoming requests.
func inboxFull(tx *entity.Tx) bool {
	n := 0
	for _, p := range pending.Scan(tx, nil) {
		if !p.Sent {
			n++
		}
	}
	return n >= maxReceived
}
