package pages

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var (
	enabled = policy.NewBool("followers", false, policy.Setting[bool]{
		Profiles: map[string]bool{"kaliu": true, "dev": true, "bench": true},
		About:    "gives each user a page that others can follow. Turning it off keeps existing pages and their followers."})
	maxFollowers = policy.NewInt("max_followers", 5_000_000, policy.Setting[int]{Unit: "people", Min: 1, Max: 10_000_000,
		About: "limits the number of followers per user. Each follower uses a few small rows, and a post is stored only once for all of them."})
	maxRequests = policy.NewInt("max_follow_requests", 1000, policy.Setting[int]{Unit: "people", Min: 0, Max: 5000,
		About: "limits the number of pending requests to follow one user. Further requests are silently dropped."})
)

var (
	accessRows       = entity.TableBy[pb.PageAccessKey]()
	pendingFollowers = entity.TableBy[pb.PendingFollowerKey]() // requests that are visible to the owner
	blockCounts      = entity.OneRow[pb.PageBlockCount]()
)

func accessKey(v entity.Viewer, id string) pb.PageAccessKey {
	return pb.PageAccessKey{User: entity.UserNumber(v.Self().Tenant, id)}
}

// isRequestVisible reports whether access has a follow request that the page's owner can see.
func isRequestVisible(access *pb.PageAccess) bool { return access.GetAsked() && !access.GetQuiet() }

// putAccess stores a user's access row, and updates the owner's list of pending requests to match.
func putAccess(tx *entity.Tx, id string, access *pb.PageAccess) {
	key := accessKey(tx, id)
	switch waits := pendingFollowers.Has(tx, pb.PendingFollowerKey(key)); {
	case isRequestVisible(access) && !waits:
		pendingFollowers.Put(tx, pb.PendingFollowerKey(key), &pb.PendingFollower{UserId: id, At: tx.Now().UnixMilli()})
		notifyOwner(tx, key.User, pb.PersonNotice_FOLLOW_REQUEST)
		changed(tx)
	case !isRequestVisible(access) && waits:
		pendingFollowers.Delete(tx, pb.PendingFollowerKey(key))
		withdrawNotice(tx, key.User)
		changed(tx)
	}
	switch known := accessRows.Has(tx, key); {
	case access.Asked || access.Refused:
		accessRows.Put(tx, key, access)
		if !known {
			recordDataLocation(tx, id)
		}
	case known:
		accessRows.Delete(tx, key)
	}
}

// notifyOwner tells the page's owner about a follow or a follow request by the caller.
func notifyOwner(tx *entity.Tx, follower uint64, kind pb.PersonNotice_Kind) {
	if owner := conversation.Of(tx).GetPageOf(); owner != "" {
		tx.Tell(entity.User(tx.Self().Tenant, owner), &pb.NotifyOfFollowerRequest{Follower: follower, Kind: kind})
	}
}

// withdrawNotice deletes the owner's notice about a follow or a follow request that has ended.
func withdrawNotice(tx *entity.Tx, follower uint64) {
	notifyOwner(tx, follower, pb.PersonNotice_KIND_UNSPECIFIED)
}

// recordDataLocation records this page as a data location on a user's entity, so that erasing the user also deletes
// their rows here.
func recordDataLocation(tx *entity.Tx, id string) {
	tx.Tell(entity.User(tx.Self().Tenant, id), &pb.LinkPageRequest{UserId: id, ConversationId: tx.Self().ID})
}

func link(tx *entity.Tx, req *pb.LinkPageRequest) (*pb.LinkPageResponse, error) {
	if err := user.Claim(tx, req.UserId); err != nil {
		return nil, err
	}
	user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
	return &pb.LinkPageResponse{}, nil
}

func follow(tx *entity.Tx, req *pb.FollowRequest) (*pb.FollowResponse, error) {
	me := tx.Caller().User
	if _, err := user.RequireOther(tx, req.UserId); err != nil {
		return nil, err
	}
	if _, here := conversation.Member(tx, me); here {
		return &pb.FollowResponse{ConversationId: tx.Self().ID}, nil
	}
	if !enabled.Of(tx) {
		return nil, errFollowersDisabled
	}
	// A block can arrive between the ask and the rerun of this Step. Including the block count in the
	// request invalidates the stale reply.
	since, _ := blockCounts.Get(tx)
	said, err := entity.Ask[*pb.CheckPageAccessResponse](tx, &pb.CheckPageAccessRequest{
		UserId:         req.UserId,
		ConversationId: req.ConversationId,
		Generation:     since.GetCount(),
	})
	access := accessRows.Edit(tx, accessKey(tx, me))
	switch {
	case err != nil:
		return nil, err
	case said.Avoids:
		return nil, errCannotFollowBlockedUser
	case said.Follows && !access.Refused:
		if err := admit(tx, req.UserId, me); err != nil {
			return nil, err
		}
		notifyOwner(tx, tx.Caller().Number, pb.PersonNotice_NEW_FOLLOWER)
		return &pb.FollowResponse{ConversationId: tx.Self().ID}, nil
	}
	if !access.Asked {
		if err := spend(tx); err != nil {
			return nil, err
		}
	}
	arrives := (said.Follows || said.Asks && !access.Refused) && (isRequestVisible(access) || pendingCount(tx) < maxRequests.Of(tx))
	if arrives {
		if err := create(tx, req.UserId); err != nil {
			return nil, err
		}
	}
	access.Asked = true
	access.Quiet = !arrives
	putAccess(tx, me, access)
	return &pb.FollowResponse{}, nil // Do not reveal whether the request was delivered.
}

// spend charges a follow request to the caller's daily quota. Dropped requests are also charged, so that
// the quota does not reveal them.
func spend(tx *entity.Tx) error {
	may, err := entity.Ask[*pb.MayRequestResponse](tx, &pb.MayRequestRequest{})
	switch {
	case err != nil:
		return err
	case !may.Yes:
		return errDailyFollowRequestLimitReached
	}
	tx.Tell(tx.Caller().Ref(), &pb.CountRequestRequest{})
	return nil
}

// pendingCount returns the number of follow requests that are visible to the owner.
func pendingCount(tx *entity.Tx) int {
	return pendingFollowers.Count(tx, nil)
}

// admit makes the user id a follower, creating the page if necessary.
func admit(tx *entity.Tx, owner, id string) error {
	if err := create(tx, owner); err != nil {
		return err
	}
	if most := maxFollowers.Of(tx); int(conversation.Of(tx).GetMembers()) > most { // The member count includes the owner.
		return errTooManyFollowers.With(most)
	}
	access := accessRows.Edit(tx, accessKey(tx, id))
	access.Asked, access.Refused = false, false
	putAccess(tx, id, access)
	changed(tx)
	_, err := conversation.AddMembers(tx, nil, pb.Role_MEMBER, id)
	return err
}

// dropFollower removes a user from the page, and reports whether they were a follower. The emitted event
// does not identify them.
func dropFollower(tx *entity.Tx, id string) bool {
	_, here := conversation.Member(tx, id)
	if here {
		conversation.RemoveMember(tx, &pb.SubscriberLeft{}, id)
		withdrawNotice(tx, accessKey(tx, id).User)
		changed(tx)
	}
	return here
}

func unfollow(tx *entity.Tx, req *pb.UnfollowRequest) (*pb.UnfollowResponse, error) {
	if _, err := user.RequireOther(tx, req.UserId); err != nil {
		return nil, err
	}
	me := tx.Caller().User
	left := dropFollower(tx, me)
	key := accessKey(tx, me)
	if !left && !accessRows.Has(tx, key) {
		recordDataLocation(tx, me) // The page stores this call's request ID, which erasure must find.
	}
	access := accessRows.Edit(tx, key)
	access.Asked = false
	putAccess(tx, me, access)
	return &pb.UnfollowResponse{}, nil
}

// checkAccess evaluates the page owner's privacy settings for the caller. It runs on the owner's user
// entity.
func checkAccess(v *entity.View, req *pb.CheckPageAccessRequest) (*pb.CheckPageAccessResponse, error) {
	who, err := visitor(v, req.UserId, req.ConversationId)
	if err != nil {
		return nil, err
	}
	resp := &pb.CheckPageAccessResponse{Sees: user.May(v, who, pb.PrivacyAction_SEE_FOLLOWS).Allowed}
	switch user.DecideContact(v, who, pb.PrivacyAction_FOLLOW) {
	case user.ContactAllowed:
		resp.Follows = true
	case user.ContactNeedsRequest:
		resp.Asks = true
	}
	said, err := entity.Ask[*pb.HasBlockedResponse](v, &pb.HasBlockedRequest{UserId: req.UserId})
	resp.Avoids = said.GetYes()
	return resp, err
}

func hasBlocked(v *entity.View, req *pb.HasBlockedRequest) (*pb.HasBlockedResponse, error) {
	return &pb.HasBlockedResponse{Yes: user.HasBlocked(v, v.Person(req.UserId))}, nil
}

// requireOwn returns an error if the caller has no page yet, or if other is not a valid ID of another
// user.
func requireOwn(tx *entity.Tx, other string) error {
	if conversation.Of(tx).GetPageOf() != tx.Caller().User { // The page does not exist, or belonged to an erased user.
		return errNoFollowers
	}
	_, err := user.RequireOther(tx, other)
	return err
}

func accept(tx *entity.Tx, req *pb.AcceptFollowerRequest) (*pb.AcceptFollowerResponse, error) {
	if err := requireOwn(tx, req.UserId); err != nil {
		return nil, err
	}
	access, _ := accessRows.Get(tx, accessKey(tx, req.UserId))
	switch _, here := conversation.Member(tx, req.UserId); {
	case here:
		return &pb.AcceptFollowerResponse{}, nil
	case !isRequestVisible(access):
		return nil, user.ErrRequestNotFound
	}
	return &pb.AcceptFollowerResponse{}, admit(tx, tx.Caller().User, req.UserId)
}

func decline(tx *entity.Tx, req *pb.DeclineFollowerRequest) (*pb.DeclineFollowerResponse, error) {
	if err := requireOwn(tx, req.UserId); err != nil {
		return nil, err
	}
	if access := accessRows.Edit(tx, accessKey(tx, req.UserId)); isRequestVisible(access) {
		access.Quiet, access.Refused = true, true
		putAccess(tx, req.UserId, access)
	}
	return &pb.DeclineFollowerResponse{}, nil
}

func remove(tx *entity.Tx, req *pb.RemoveFollowerRequest) (*pb.RemoveFollowerResponse, error) {
	if err := requireOwn(tx, req.UserId); err != nil {
		return nil, err
	}
	followed := dropFollower(tx, req.UserId)
	conversation.MarkExpelled(tx, req.UserId)
	if followed {
		access := accessRows.Edit(tx, accessKey(tx, req.UserId))
		access.Refused = true
		putAccess(tx, req.UserId, access)
	}
	return &pb.RemoveFollowerResponse{}, nil
}

// onPersonBlocked applies a block to both users' pages, even if the pages do not exist yet.
func onPersonBlocked(tx *entity.Tx, who *pb.PersonBlocked) error {
	me := tx.Caller().User
	t := tx.Self().Tenant
	for _, shut := range []*pb.ApplyPageBlockRequest{{Owner: me, UserId: who.UserId}, {Owner: who.UserId, UserId: me}} {
		tx.Tell(entity.Conversation(t, tx.PageNumber(shut.Owner)), shut)
	}
	return nil
}

// applyBlock removes a user's follow or follow request. To a user whom the owner blocked, this looks like
// an ordinary removal or an unanswered request.
func applyBlock(tx *entity.Tx, req *pb.ApplyPageBlockRequest) (*pb.ApplyPageBlockResponse, error) {
	row := blockCounts.Edit(tx)
	row.Count++
	blockCounts.Put(tx, row)
	dropFollower(tx, req.UserId)
	conversation.MarkExpelled(tx, req.UserId)
	if access := accessRows.Edit(tx, accessKey(tx, req.UserId)); access.Asked {
		access.Asked = req.UserId != tx.Caller().User
		access.Quiet = true
		putAccess(tx, req.UserId, access)
	}
	return &pb.ApplyPageBlockResponse{}, nil
}

// beforeForgetPerson schedules a recount when a user is erased. If that user is the owner, package groups
// dissolves the page, and this hook deletes the follow requests so that a new user with the same ID does
// not inherit them.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	owner := conversation.Of(tx).GetPageOf()
	if owner == "" {
		return nil
	}
	if accessKey(tx, owner).User == req.User {
		accessRows.DeleteAll(tx, nil)
		pendingFollowers.DeleteAll(tx, nil)
	} else {
		withdrawNotice(tx, req.User)
	}
	changed(tx)
	return nil
}
