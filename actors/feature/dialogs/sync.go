package dialogs

import (
	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// maxScanned limits the dialogs examined for one page, including unchanged ones.
	maxScanned = 500

	// defaultEvents is the default number of missed events per dialog, enough to fill a screen.
	defaultEvents = 20
)

// sync returns each change exactly once. The first page records the current revision in the token, every
// page returns changes only up to that revision, and the next sync resumes after it.
func sync(v *entity.View, req *pb.SyncRequest) (*pb.SyncResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	_, limit, err := entity.ParsePage(v, "", req.Limit)
	if err != nil {
		return nil, err
	}
	resp := &pb.SyncResponse{}
	t, err := openToken(v, req.Token)
	switch {
	case err != nil:
		return nil, err
	case t.incarnation != v.Incarnation() || max(t.since, t.until) > v.Revision(): // The token was issued for a different store.
		resp.Reset_ = req.Token != ""
		t = syncToken{incarnation: v.Incarnation()}
	}
	if t.until == 0 {
		t.until = v.Revision()
	}
	events := min(int(req.Events), conversation.HistoryPage.Of(v))
	if req.Events == 0 {
		events = min(defaultEvents, conversation.HistoryPage.Of(v))
	}
	s := syncPage{View: v, syncToken: t, events: uint32(events), pageBudget: budgetFor(req.People)}
	if s.page(resp, limit); !resp.More {
		s.syncToken = syncToken{incarnation: t.incarnation, since: t.until}
	}
	resp.Token = s.seal(v)
	if req.People {
		var dialogs []*pb.DialogItem
		for _, d := range resp.Dialogs {
			dialogs = append(dialogs, d.Dialog)
		}
		resp.People = peopleIn(v, dialogs)
	}
	return resp, nil
}

// syncPage builds one page of a sync response.
type syncPage struct {
	*entity.View
	syncToken
	pageBudget
	events uint32
}

func (s *syncPage) page(resp *pb.SyncResponse, limit int) {
	const summaryAsks = 1 // The query that checks whether a dialog has changed.
	looked, bytes := min(maxScanned, entity.QueryAsks.Of(s)/(summaryAsks+s.pageBudget.asks)-1), 0
	for key, d := range user.Dialogs.ScanAfter(s, nil, pb.DialogKey{Conversation: s.after}) {
		if looked == 0 || len(resp.Dialogs) == limit {
			resp.More = true
			return
		}
		looked--
		if synced := s.dialog(key.Conversation, d); synced != nil {
			if bytes += entity.EncodedSize(synced); bytes > s.pageBudget.bytes && len(resp.Dialogs) > 0 {
				resp.More = true
				return
			}
			resp.Dialogs = append(resp.Dialogs, synced)
		}
		s.after = key.Conversation
	}
}

// dialog returns a dialog's changes, or nil if there are none. Changes after revision s.until are left for
// the next sync.
func (s *syncPage) dialog(id uint64, d *pb.Dialog) *pb.SyncedDialog {
	if d.Left {
		if s.since == 0 || !s.within(d.Revision) {
			return nil
		}
		return &pb.SyncedDialog{Dialog: &pb.DialogItem{ConversationId: id, Peer: d.Peer}, Left: true}
	}
	entry := &pb.DialogEntry{}
	if d.Revision > s.since { // An entry is never newer than its dialog row.
		entry, _ = entries.Get(s, pb.DialogEntryKey{Conversation: id})
	}
	anew := s.within(entry.GetRevision())
	if entry.GetRevision() > s.until || s.since != 0 && !anew && !s.within(d.Revision) && !s.changed(id) {
		return nil
	}
	ask := &pb.StateRequest{ConversationId: id, Since: s.since, Until: s.until, Limit: s.events}
	if anew {
		ask.Since = 0
	}
	got := stateOf(s.View, ask)
	synced := &pb.SyncedDialog{
		Dialog: itemOf(id, d), Reset_: anew && s.since != 0 || got.Reset_,
		Events: got.Events, More: got.More, Through: got.Through, Hidden: got.Hidden,
	}
	synced.Dialog.State, synced.Dialog.Info, synced.Dialog.At = got.State, got.Info, sortTime(s.View, d, got.At)
	return synced
}

// within reports whether this sync covers revision.
func (s *syncPage) within(revision uint64) bool { return revision > s.since && revision <= s.until }

func (s *syncPage) changed(id uint64) bool {
	if s.UnchangedSince(entity.Conversation(s.Self().Tenant, id), s.since) {
		return false
	}
	seen, err := entity.Ask[*pb.DialogSummaryResponse](s.View, &pb.DialogSummaryRequest{ConversationId: id, Since: s.since, Until: s.until})
	return seen.GetChanged() || isCorruption(err)
}
