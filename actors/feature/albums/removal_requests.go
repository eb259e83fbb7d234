package albums

import (
	"iter"
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// The server cannot verify who appears in an image, and anyone can create accounts. To limit abuse, only a
// few removal requests hide their items immediately. Further requests have no effect until the uploader or
// a moderator accepts them.

var removalRequestTimeout = policy.NewDuration("removal_request_timeout", 7*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * 24 * time.Hour,
	About: "is how long a request to remove an album item waits for a decision. The default is 7 days because most users visit at least once a week."})

const (
	// maxHiddenPerRequester limits the items that one user's requests can hide in an album. Accepted
	// requests do not count.
	maxHiddenPerRequester = 5
	// hiddenShareDivisor limits removal requests to hiding or removing a quarter of an album (at least one
	// item). They are also limited to a quarter of each uploader's items (at least maxHiddenPerRequester),
	// so that an attacker gains nothing by padding the album.
	hiddenShareDivisor = 4
	// Limits on the removal requests in an album, per user and in total. The total is low because every
	// read of the album scans them. See evictRequest.
	maxRequestsPerUser = 30
	maxRemovalRequests = 300
)

var removalRequests = entity.TableBy[pb.RemovalRequestKey]()

func requestRemoval(tx *entity.Tx, req *pb.RequestRemovalRequest) (*pb.RequestRemovalResponse, error) {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	a, entry, err := findItem(tx, key)
	if err != nil {
		return nil, err
	}
	mine := pb.RemovalRequestKey{Seq: key.Seq, Id: key.Id, User: tx.Caller().Number}
	switch {
	case a.mayRemove(entry):
		return nil, errRemovalRequestUnnecessary
	case removalRequests.Has(tx, mine):
		return nil, errRemovalAlreadyRequested
	}
	hides, err := a.hidesImmediately(tx, entry)
	if err != nil {
		return nil, err
	}
	request := &pb.RemovalRequest{At: tx.Now().UnixMilli(), Hid: hides, UserId: tx.Caller().User}
	removalRequests.Put(tx, mine, request)
	tx.Tell(tx.Caller().Ref(), &pb.NoteRemovalRequestRequest{ConversationId: tx.Self().ID})
	if hides || entry.RemovalRequestedAt == 0 { // Hiding the item restarts the deadline.
		entry = entry.CloneVT()
		entry.RemovalRequestedAt, entry.Hidden = request.At, hides
		conversation.AlbumEntries.Put(tx, key, entry)
		tx.TellAtAnonymous(key.AppendTo(nil), tx.Now().Add(removalRequestTimeout.Of(tx)), &pb.ExpireRemovalRequestsRequest{Seq: key.Seq, ItemId: key.Id})
		for _, id := range a.resolvers(tx, entry) {
			notify(tx, id, key.Seq, pb.PostNotice_REMOVAL_REQUESTED)
		}
		tx.EmitAnonymous(&pb.AlbumChanged{Seq: key.Seq})
	}
	return &pb.RequestRemovalResponse{RemovalRequest: &pb.OwnRemovalRequest{ItemId: key.Id, At: request.At, Hidden: hides}}, nil
}

// hidesImmediately reports whether a new removal request from the caller would hide entry. It returns an
// error if there is no room for the request.
func (a album) hidesImmediately(tx *entity.Tx, entry *pb.AlbumEntry) (bool, error) {
	all, theirs, hid := 0, 0, 0
	for key, request := range removalRequests.Scan(tx, pb.RemovalRequestBySeq(a.post.Seq)) {
		if all++; key.User == tx.Caller().Number {
			if theirs++; request.Hid && request.State != pb.RemovalRequest_REMOVED {
				hid++
			}
		}
	}
	if theirs >= maxRequestsPerUser || all >= maxRemovalRequests && !a.evictRequest(tx, theirs) {
		return false, errTooManyRemovalRequests
	}
	var whole, uploader hiddenShare
	count := func(by uint32, gone bool) {
		if whole.count(gone); by == entry.By {
			uploader.count(gone)
		}
	}
	for _, one := range a.rows(tx) {
		count(one.By, one.Hidden)
	}
	for _, by := range a.Lapsed {
		count(by, true)
	}
	return hid < maxHiddenPerRequester && whole.mayGrow(1) && uploader.mayGrow(maxHiddenPerRequester), nil
}

// evictRequest frees a slot by deleting a removal request from the user with the most requests, and
// reports whether it succeeded. This stops a few accounts from using up an album's quota. That user must
// be left with more requests than the caller's count, ofCaller. Requests that count toward
// maxHiddenPerRequester are never evicted.
func (a album) evictRequest(tx *entity.Tx, ofCaller int) bool {
	var spare []pb.RemovalRequestKey
	of := map[uint64]int{}
	for key, request := range removalRequests.Scan(tx, pb.RemovalRequestBySeq(a.post.Seq)) {
		if of[key.User]++; !request.Hid || request.State == pb.RemovalRequest_REMOVED {
			spare = append(spare, key)
		}
	}
	if len(spare) == 0 {
		return false
	}
	goes := slices.MaxFunc(spare, func(x, y pb.RemovalRequestKey) int { return of[x.User] - of[y.User] })
	if of[goes.User] <= ofCaller+1 {
		return false
	}
	removalRequests.Delete(tx, goes)
	return true
}

// hiddenShare counts the items in a set, and how many were hidden or removed by removal requests.
type hiddenShare struct{ all, gone int }

func (l *hiddenShare) count(gone bool) {
	if l.all++; gone {
		l.gone++
	}
}

func (l *hiddenShare) mayGrow(least int) bool { return l.gone < max(least, l.all/hiddenShareDivisor) }

// canResolve reports whether the caller can accept or decline removal requests for entry.
func (a album) canResolve(entry *pb.AlbumEntry) bool { return a.IsUploader(entry) || a.Moderates }

// resolvers returns the IDs of the users to notify about a removal request for entry.
func (a album) resolvers(tx *entity.Tx, entry *pb.AlbumEntry) []string {
	they := []string{conversation.Name(tx, entry.By)}
	if conversation.IsRestrictedPost(tx, a.post.Seq) { // Moderators have no special access to restricted posts.
		return they
	}
	// Moderators are not notified of a visitor's request. A moderator may have blocked the visitor, and
	// filtering by blocks would reveal the requester.
	if _, here := conversation.Member(tx, tx.Caller().User); !here {
		return they
	}
	for _, m := range conversation.ModeratorsToNotify(tx, pb.Right_DELETE_MESSAGES, they[0]) {
		they = append(they, m.UserId)
	}
	return they
}

func notify(tx *entity.Tx, userID string, seq uint64, why pb.PostNotice_Why) {
	conversation.Notify(tx, &pb.NotifyOfPostRequest{UserId: userID, Seq: seq, Why: why})
}

// noteRemovalRequest runs on the requester's user entity. It records the conversation for export and
// erasure, because the requester may not be a member.
func noteRemovalRequest(tx *entity.Tx, req *pb.NoteRemovalRequestRequest) (*pb.NoteRemovalRequestResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	user.AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, req.ConversationId))
	return &pb.NoteRemovalRequestResponse{}, nil
}

func declineRemoval(tx *entity.Tx, req *pb.DeclineRemovalRequest) (*pb.DeclineRemovalResponse, error) {
	key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
	a, entry, err := findItem(tx, key)
	switch {
	case err != nil:
		return nil, err
	case !a.canResolve(entry):
		return nil, errRemovalDecisionDenied
	case entry.RemovalRequestedAt != 0:
		tx.CancelTimer(key.AppendTo(nil), &pb.ExpireRemovalRequestsRequest{})
		unhide(tx, key)
		resolveRequests(tx, key, pb.RemovalRequest_KEPT)
	}
	return &pb.DeclineRemovalResponse{}, nil
}

func unhide(tx *entity.Tx, key pb.AlbumEntryKey) {
	entry := conversation.AlbumEntries.Edit(tx, key)
	entry.RemovalRequestedAt, entry.Hidden = 0, false
	conversation.AlbumEntries.Put(tx, key, entry)
}

// resolveRequests closes an item's pending removal requests, notifies the requesters and emits
// AlbumChanged.
func resolveRequests(tx *entity.Tx, item pb.AlbumEntryKey, state pb.RemovalRequest_State) {
	closeRequests(tx, item, state)
	tx.EmitAnonymous(&pb.AlbumChanged{Seq: item.Seq})
}

func closeRequests(tx *entity.Tx, item pb.AlbumEntryKey, state pb.RemovalRequest_State) {
	for key, request := range requestsFor(tx, item) {
		if request.State == pb.RemovalRequest_WAITING {
			request = request.CloneVT()
			request.State = state
			removalRequests.Put(tx, key, request)
			notify(tx, request.UserId, item.Seq, pb.PostNotice_REMOVAL_DECIDED)
		}
	}
}

func requestsFor(v entity.Viewer, item pb.AlbumEntryKey) iter.Seq2[pb.RemovalRequestKey, *pb.RemovalRequest] {
	return removalRequests.ScanRange(v, pb.RemovalRequestKey{Seq: item.Seq, Id: item.Id}, pb.RemovalRequestKey{Seq: item.Seq, Id: item.Id + 1})
}

func expireRemovalRequests(tx *entity.Tx, req *pb.ExpireRemovalRequestsRequest) (*pb.ExpireRemovalRequestsResponse, error) {
	key, album := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}, pb.AlbumSettingsKey{Seq: req.Seq}
	entry, ok := conversation.AlbumEntries.Get(tx, key)
	switch end := tx.CorrectedTime(entry.GetRemovalRequestedAt()).Add(removalRequestTimeout.Of(tx)); {
	case !albums.Has(tx, album) || ok && entry.RemovalRequestedAt == 0:
	case !ok: // The item was deleted when its uploader was erased.
		resolveRequests(tx, key, pb.RemovalRequest_REMOVED)
	case end.After(tx.Now()) && entry.RemovalRequestedAt <= tx.Now().UnixMilli(): // The timer fired early.
		tx.TellAtAnonymous(key.AppendTo(nil), end, req)
	case entry.Hidden:
		row := albums.Edit(tx, album)
		row.Lapsed = append(row.Lapsed, entry.By)
		albums.Put(tx, album, row)
		banFile(tx, key, entry)
		removeItem(tx, key, entry, pb.RemovalRequest_LAPSED)
	default:
		unhide(tx, key)
		resolveRequests(tx, key, pb.RemovalRequest_UNANSWERED)
	}
	return &pb.ExpireRemovalRequestsResponse{}, nil
}

// outcome returns the status of a removal request for its requester. An item that has since been deleted
// for another reason is reported as REMOVED.
func outcome(id uint64, request *pb.RemovalRequest, all []item) *pb.OwnRemovalRequest {
	own := &pb.OwnRemovalRequest{ItemId: id, State: request.State, At: request.At}
	switch i := slices.IndexFunc(all, func(one item) bool { return one.id == id }); {
	case i >= 0:
		own.Hidden = request.State == pb.RemovalRequest_WAITING && all[i].Hidden
	case request.State != pb.RemovalRequest_LAPSED:
		own.State = pb.RemovalRequest_REMOVED
	}
	return own
}
