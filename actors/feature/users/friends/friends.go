// Package friends implements friend requests and friend lists.
//
// The pair's entity is the source of truth (pair.go). It receives both users' decisions and sends
// the results to both in the same order, so their lists converge. requests.go applies the sender's
// limits, and rules.go the recipient's rules.
package friends

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Friends service and its hooks.
var Feature = entity.Feature{Name: "friends", Parts: []entity.Part{
	entity.Query(rulesOf),
	entity.Command(setRules),
	entity.Query(applyRules),

	entity.Command(sendRequest),
	entity.Command(accept),
	entity.Command(decline),
	entity.Command(withdraw),
	entity.Command(remove),
	entity.Command(expireRequest),
	entity.Command(tag),
	entity.Command(add),
	entity.Query(check),
	entity.After(onPersonBlocked),
	entity.After(onPersonUnblocked),
	entity.After(onAgeChanged),
	entity.Command(review),
	entity.Before(beforeRecheck),

	entity.Command(decide),
	entity.Command(syncState),
	entity.Before(beforeForgetPerson),
	entity.Query(list),
	entity.Query(listRequests),
	entity.Verify(pb.Kind_USER, checkUser),
	entity.Verify(pb.Kind_CONVERSATION, checkPair),
}}

const day = 24 * time.Hour

var (
	enabled = policy.NewBool("friends", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "easemob": true, "dev": true, "bench": true},
		About:    "lets users become friends, a mutual relationship in addition to contacts. Turning it off keeps existing friendships."})
	maxFriends = policy.NewInt("max_friends", 3000, policy.Setting[int]{Unit: "people", Min: 1, Max: 5000,
		About: "limits the number of friends per user. The default matches Easemob and Tencent."})
	maxAsked = policy.NewInt("max_friend_requests", 20, policy.Setting[int]{Unit: "requests", Min: 1, Max: 1000,
		About: "limits the friend requests that a user can send in 24 hours."})
	maxPending = policy.NewInt("max_friend_requests_pending", 100, policy.Setting[int]{Unit: "requests", Min: 1, Max: 1000,
		About: "limits how many unanswered outgoing friend requests a user can have."})
	requestTTL = policy.NewDuration("friend_request_ttl", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 366 * day,
		About: "is how long an unanswered friend request lasts before it expires."})
)

const (
	// maxWrong limits a sender's wrong attempts at one user's questions in 24 hours.
	maxWrong = 3
	// maxReceived limits a user's incoming requests, so that one Step can read them all. Further requests
	// are dropped.
	maxReceived = 1000
	// maxTextChars limits the length of a question, an answer or a request's text, in code points.
	maxTextChars = 100
)

var (
	pending  = entity.TableBy[pb.PendingFriendKey]()
	attempts = entity.OneRow[pb.FriendAttempts]()
	sides    = entity.TableBy[pb.FriendSideKey]()
)

func list(v *entity.View, req *pb.ListFriendsRequest) (*pb.ListFriendsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListFriendsResponse{}
	resp.Friends, resp.Cursor = entity.TakePage(user.Friends.ScanAfter(v, nil, pb.FriendKey{User: after}), limit, func(k pb.FriendKey) uint64 { return k.User })
	return resp, nil
}

func listRequests(v *entity.View, req *pb.ListFriendRequestsRequest) (*pb.ListFriendRequestsResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.ListFriendRequestsResponse{}
	last := uint64(0)
	for key, p := range pending.ScanAfter(v, nil, pb.PendingFriendKey{User: after}) {
		if len(resp.Requests) == limit {
			resp.Cursor = entity.Cursor(last)
			break
		}
		last = key.User
		if isPending(p, v.Now()) {
			resp.Requests = append(resp.Requests, p)
		}
	}
	return resp, nil
}

// isPending reports whether a request can still be answered.
func isPending(p *pb.PendingFriend, now time.Time) bool { return p.GetUntil() > now.UnixMilli() }

// checkUser verifies that no friend is blocked or has a pending request.
func checkUser(v *entity.View, report func(sentence string)) {
	for key, f := range user.Friends.Scan(v, nil) {
		if user.HasBlocked(v, v.Person(f.UserId)) {
			report("the user has blocked their friend " + f.UserId)
		}
		if pending.Has(v, pb.PendingFriendKey(key)) {
			report("there is a request between the user and their friend " + f.UserId)
		}
	}
}

// checkPair verifies that a friendship is mutual, and that neither friend has blocked the other.
func checkPair(v *entity.View, report func(sentence string)) {
	var all []*pb.FriendSide
	for _, side := range sides.Scan(v, nil) {
		all = append(all, side)
	}
	switch {
	case len(all) == 0, len(all) == 1 && all[0].FriendSince == 0:
	case len(all) != 2 || all[0].FriendSince != all[1].FriendSince:
		report("the friendship is not mutual")
	case all[0].FriendSince != 0 && (all[0].Blocks || all[1].Blocks):
		report("one friend has blocked the other")
	}
}
