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

// Nobody can check who is in an image, and anybody can make accounts. So a removal request is believed at once, but only a few
// of them: the others wait for a person to decide.

var removalRequestTimeout = policy.NewDuration("removal_request_timeout", 7*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * 24 * time.Hour,
	About: "is how long somebody who wants an image of them removed from an album waits for an answer. 7 d: most people look in once a week."})

const (
	// maxHiddenPerRequester bounds the items of an album that the removal requests of one person hide, apart from those that somebody has then removed.
	maxHiddenPerRequester = 5
	// hiddenShareDivisor says that all removal requests together hide or remove a quarter of an album, and at least one item. Of what
	// one person has added they take a quarter, or maxHiddenPerRequester: otherwise a troll could pad an album to make its quarter larger.
	hiddenShareDivisor = 4
	// maxRequestsPerUser bounds the removal requests of one person in an album, and maxRemovalRequests those of all, which each reading scans: see evictRequest.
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
		return nil, entity.Errorf(entity.Invalid, "you can remove this item yourself")
	case removalRequests.Has(tx, mine):
		return nil, entity.Errorf(entity.Conflict, "you have asked for this already; if the picture is still there, report it")
	}
	hides, err := a.hidesImmediately(tx, entry)
	if err != nil {
		return nil, err
	}
	request := &pb.RemovalRequest{At: tx.Now().UnixMilli(), Hid: hides, UserId: tx.Caller().User}
	removalRequests.Put(tx, mine, request)
	tx.Tell(tx.Caller().Ref(), &pb.NoteRemovalRequestRequest{ConversationId: tx.Self().ID})
	if hides || entry.RemovalRequestedAt == 0 { // Whoever answers has the whole time to do so.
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

// hidesImmediately reports whether one more removal request of the caller hides its item.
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
		return false, entity.Errorf(entity.TooLarge, "there are too many requests about this album; report it to the moderators instead")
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

// evictRequest deletes a removal request of whoever has most, if that leaves them more than the caller has, and reports whether it has. So
// a few accounts cannot use up an album. A removal request that has hidden something stays, because it counts against maxHiddenPerRequester.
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

// hiddenShare counts a set of items, and how many of them removal requests have hidden or removed.
type hiddenShare struct{ all, gone int }

func (l *hiddenShare) count(gone bool) {
	if l.all++; gone {
		l.gone++
	}
}

func (l *hiddenShare) mayGrow(least int) bool { return l.gone < max(least, l.all/hiddenShareDivisor) }

// canResolve reports whether the caller can answer a removal request about an item.
func (a album) canResolve(entry *pb.AlbumEntry) bool { return a.IsUploader(entry) || a.Moderates }

// resolvers returns the user ids of those who are told of a removal request.
func (a album) resolvers(tx *entity.Tx, entry *pb.AlbumEntry) []string {
	they := []string{conversation.Name(tx, entry.By)}
	if conversation.IsRestrictedPost(tx, a.post.Seq) { // It has no moderators.
		return they
	}
	if _, here := conversation.Member(tx, tx.Caller().User); !here { // A visitor may be blocked. To ask would show who has requested the removal.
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

// noteRemovalRequest runs on whoever has requested the removal, who need not be a member.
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
		return nil, entity.Errorf(entity.Denied, "only whoever has added an item and moderators can decide to keep it")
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

// resolveRequests ends the removal requests about an item that has changed, and tells everybody.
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
	case !ok: // Whoever has added it was erased.
		resolveRequests(tx, key, pb.RemovalRequest_REMOVED)
	case end.After(tx.Now()) && entry.RemovalRequestedAt <= tx.Now().UnixMilli(): // The timer has run early.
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

// outcome returns a removal request for the person who has made it. The item may have gone in another way since.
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
