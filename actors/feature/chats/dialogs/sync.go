package dialogs

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// maxScanned limits the dialogs examined for each page after the first, including unchanged ones. The first page
	// examines all, so that a sync with few changes takes one call. Several stores check all of a page's dialogs
	// before it is full, so without this limit a sync with many changes would take quadratic time.
	maxScanned = 1000

	// defaultEvents is the default number of missed events per dialog, enough to fill a screen.
	defaultEvents = 20
)

// sync returns each change exactly once. The first page records each store's revision in the token, every
// page returns changes only up to those revisions, and the next sync resumes after them.
//
// If a dialog is unavailable, the next sync starts at the old revisions of its shard. It then repeats the changes of
// any other dialogs in that shard.
//
// It takes at most four round trips: changes, states, the states' tribes, and cards. Each store checks its written
// conversations in the first one. If it returned only their IDs, the check would take a fifth, and paging without
// the check would reveal hidden writes, such as a private read receipt.
func sync(v *entity.View, req *pb.SyncRequest) (*pb.SyncResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	_, limit, err := entity.ParsePage(v, "", req.Limit)
	if err != nil {
		return nil, err
	}
	t, err := openToken(v, req.Token)
	if err != nil {
		return nil, err
	}
	events := min(int(req.Events), conversation.HistoryPage.Of(v))
	if req.Events == 0 {
		events = min(defaultEvents, conversation.HistoryPage.Of(v))
	}
	s := syncPage{View: v, syncToken: t, events: uint32(events), pageBudget: budgetFor(req.People)}
	limit = min(limit, entity.QueryAsks.Of(v)/(1+s.pageBudget.asks)-1)
	resp := &pb.SyncResponse{}
	v.Unlimited(func() { // Whether a limit is reached must not depend on hidden writes.
		s.findChanges()
		resp.Reset_ = req.Token != "" && s.since.IsZero() && s.until.IsZero()
		if s.until.IsZero() {
			s.until = s.now
		}
		s.ownUntil = s.until.Of(v.Self())
		s.states = prefetchStates(v, s.stateRequests, limit, req.People)
		s.page(resp, limit)
	})
	resp.Partial = s.skipped != 0
	if !resp.More {
		s.syncToken = s.next(v.Self())
	}
	resp.Token = s.seal(v)
	resp.Epoch = v.Epoch(s.read(v.Self()))
	if resp.Reset_ && resp.Epoch != "" {
		resp.PreviousEpoch = epochOfToken(v, req.Token)
	}
	if req.People {
		var dialogs []*pb.DialogItem
		for _, d := range resp.Dialogs {
			dialogs = append(dialogs, d.Dialog)
		}
		resp.People = peopleIn(v, dialogs, s.states)
	}
	return resp, nil
}

// syncPage builds one page of a sync response.
type syncPage struct {
	*entity.View
	syncToken
	pageBudget
	events uint32

	list       user.DialogList // the dialogs that the page may examine
	truncated  bool            // more dialogs follow list
	candidates []int           // the indexes in list of the dialogs that may have changed

	now               entity.Revisions
	ownRowsSince      entity.Revisions // see syncToken.sinceOfOwnRows
	ownUntil          uint64           // the last revision of the user's own rows that the sync covers
	summaries         func(entity.Ref) entity.Answer[*pb.DialogSummaryResponse]
	states            pageStates
	unavailableStates int // these count toward the page size, because only that many states are prefetched
}

// findChanges selects the page's dialogs, and asks whether they have changed. It discards a token that does not belong
// to the history of the stores.
func (s *syncPage) findChanges() {
	s.selectCandidates()
	s.now, s.summaries = entity.AskChanged[*pb.DialogSummaryResponse](s.View, entity.ChangeQuery{
		Refs: s.conversations, Since: s.since.Of, Request: s.summaryRequest,
		AllStores: func() bool { return s.truncated && s.until.IsZero() }, // Later pages can have dialogs in any store.
	})
	if !s.now.Continues(s.since) || !s.now.Continues(s.until) { // A store was recovered, or replaced with an older copy.
		s.syncToken = syncToken{}
		s.selectCandidates()
	}
}

// selectCandidates sets the page's dialogs, and finds those that are not known to be unchanged.
func (s *syncPage) selectCandidates() {
	s.list = user.ListDialogs(s.View, s.after)
	s.truncated = s.list.End != 0
	if s.after != 0 && len(s.list.IDs) > maxScanned {
		s.list.IDs = s.list.IDs[:maxScanned]
		s.truncated = true
	}
	s.ownRowsSince = s.sinceOfOwnRows(s.Self())
	s.candidates = nil
	for i, id := range s.list.IDs {
		d := &s.list.Rows[i]
		ref := entity.Conversation(s.Self().Tenant, id)
		if d.Revision > s.ownRowsSince.Of(ref) || !d.Left && !entity.KnownUnchanged(s.View, ref, s.since.Of(ref)) {
			s.candidates = append(s.candidates, i)
		}
	}
}

// conversations yields the candidates' conversations, except those that the user has left.
func (s *syncPage) conversations(yield func(entity.Ref) bool) {
	for _, i := range s.candidates {
		if !s.list.Rows[i].Left && !yield(entity.Conversation(s.Self().Tenant, s.list.IDs[i])) {
			return
		}
	}
}

// summaryRequest asks whether a conversation has changed. On the first page, s.until may not be known yet,
// because it arrives with the answers.
func (s *syncPage) summaryRequest(ref entity.Ref) proto.Message {
	if s.since.Of(ref) == 0 { // The device does not have the conversation.
		return nil
	}
	return &pb.DialogSummaryRequest{ConversationId: ref.ID, Since: s.since.Of(ref), Until: cmp.Or(s.until.Of(ref), math.MaxUint64)}
}

// stateRequests yields the requests that page would make if it had no size limit.
func (s *syncPage) stateRequests(yield func(*pb.StateRequest) bool) {
	for _, i := range s.candidates {
		if req := s.stateRequest(s.list.IDs[i], &s.list.Rows[i]); req != nil && !yield(req) {
			return
		}
	}
}

// page adds the changed dialogs to resp. The end of the page must not depend on which other dialogs are candidates,
// because that would reveal hidden writes.
func (s *syncPage) page(resp *pb.SyncResponse, limit int) {
	ids := s.list.IDs
	examined := len(ids)
	bytes := 0
	for _, i := range s.candidates {
		if synced := s.dialog(ids[i], &s.list.Rows[i]); synced != nil {
			bytes += entity.EncodedSize(synced)
			if bytes > s.pageBudget.bytes && len(resp.Dialogs) > 0 {
				examined = i
				break
			}
			resp.Dialogs = append(resp.Dialogs, synced)
		}
		if len(resp.Dialogs)+s.unavailableStates == limit {
			examined = i + 1
			break
		}
	}
	if examined > 0 {
		s.after = ids[examined-1]
	}
	resp.More = examined < len(ids) || s.truncated
}

// dialog returns a dialog's changes, or nil if there are none. Changes after s.until are left for the next
// sync.
func (s *syncPage) dialog(id uint64, d *user.DialogRow) *pb.SyncedDialog {
	ref := entity.Conversation(s.Self().Tenant, id)
	if d.Left && !s.since.IsZero() && s.within(ref, d.Revision) {
		return &pb.SyncedDialog{Dialog: &pb.DialogItem{ConversationId: id, Peer: itemOf(s.View, id).Peer}, Left: true}
	}
	req := s.stateRequest(id, d)
	if req == nil {
		return nil
	}
	got := s.states.get(s.View, req)
	if got == nil {
		s.unavailableStates++
		s.skip(ref)
		return nil
	}
	synced := &pb.SyncedDialog{
		Dialog: itemOf(s.View, id), Reset_: req.Since == 0 && !s.since.IsZero() || got.Reset_,
		Events: got.Events, More: got.More, Through: got.Through, Hidden: got.Hidden,
	}
	synced.Dialog.State = got.State
	synced.Dialog.Info = got.Info
	synced.Dialog.At = sortTime(d.JoinedAt, got.At, s.Now().UnixMilli())
	return synced
}

// stateRequest returns the request for a dialog's changes. It returns nil if there are none, if the user has left, or
// if it skips the dialog. Its Since is 0 if the dialog is new to the device.
func (s *syncPage) stateRequest(id uint64, d *user.DialogRow) *pb.StateRequest {
	if d.Left {
		return nil
	}
	ref := entity.Conversation(s.Self().Tenant, id)
	var entry *pb.DialogEntry
	if d.Revision > s.ownRowsSince.Of(ref) { // An entry is never newer than its dialog row.
		entry, _ = entries.Get(s, pb.DialogEntryKey{Conversation: id})
	}
	anew := s.since.Of(ref) == 0 || s.within(ref, entry.GetRevision())
	switch {
	case entry.GetRevision() > s.ownUntil:
		return nil
	case s.until.Of(ref) == 0: // Its store was unavailable for the first page.
		s.skip(ref)
		return nil
	case !anew && !s.within(ref, d.Revision) && !s.changed(ref):
		return nil
	}
	req := &pb.StateRequest{ConversationId: id, Until: s.until.Of(ref), Limit: s.events}
	if !anew {
		req.Since = s.since.Of(ref)
	}
	return req
}

// within reports whether this sync covers the revision of one of the user's own rows about a conversation.
func (s *syncPage) within(ref entity.Ref, revision uint64) bool {
	return revision > s.ownRowsSince.Of(ref) && revision <= s.ownUntil
}

// changed reports whether a conversation has changed. It skips an unavailable one.
func (s *syncPage) changed(ref entity.Ref) bool {
	var summary entity.Answer[*pb.DialogSummaryResponse]
	if !entity.IfAvailable(s.View, func() { summary = s.summaries(ref) }) {
		s.skip(ref)
	}
	return summary.Reply.GetChanged() || isCorruption(summary.Err)
}

// skip leaves a conversation's changes to the next sync.
func (s *syncPage) skip(ref entity.Ref) { s.skipped |= 1 << ref.Shard() }
