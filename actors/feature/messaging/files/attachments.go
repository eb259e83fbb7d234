package files

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

const (
	// sharedPage is the default page size of Shared, about one screen of thumbnails.
	sharedPage = 50
	// scanBatch limits the MessageFiles rows that one Step or query scans.
	scanBatch = 500
)

var (
	attached = entity.TableBy[pb.MessageFilesKey]()
	senders  = entity.TableBy[pb.FileSenderKey]()
)

func onMessageSent(tx *entity.Tx, message *pb.MessageSent) error {
	refs := conversation.Files(message.Content)
	if len(refs) == 0 {
		return nil
	}
	seq := tx.Head().Message
	row := &pb.MessageFiles{Refs: refs, Lent: message.Content.GetSticker() != nil && isForeign(tx, refs, tx.Caller().User)}
	if message.Content.GetImage().GetOnce() {
		if err := beginOnce(tx, seq, row); err != nil {
			return err
		}
	}
	attach(tx, seq, row)
	return nil
}

func onImported(tx *entity.Tx, message *pb.MessageSent, source *pb.ImportMessage) bool {
	if refs := conversation.Files(message.Content); len(refs) > 0 {
		attach(tx, tx.Head().Message, &pb.MessageFiles{Refs: refs, Lent: source.Author != nil && isForeign(tx, refs, source.Author.UserId)})
	}
	return true
}

// isForeign reports whether a user other than author uploaded the first of refs.
func isForeign(v entity.Viewer, refs []string, author string) bool {
	owner, _ := parseRef(v, refs[0])
	return owner != entity.UserNumber(v.Self().Tenant, author)
}

func onMessageEdited(tx *entity.Tx, change *pb.MessageEdited) error {
	message, _ := tx.Event(change.Seq).Body.(*pb.MessageSent)
	if message.GetContent().GetImage().GetOnce() {
		return errViewOnceInEdit
	}
	key := pb.MessageFilesKey{Seq: change.Seq}
	old, _ := attached.Get(tx, key)
	switch refs := conversation.Files(message.GetContent()); {
	case slices.Equal(refs, old.GetRefs()):
	case len(refs) == 0:
		detach(tx, change.Seq, old)
	default:
		attach(tx, change.Seq, &pb.MessageFiles{Refs: refs}) // Attach first, so that a kept file never has zero references.
		tellOwners(tx, old, true)
	}
	return nil
}

func attach(tx *entity.Tx, seq uint64, row *pb.MessageFiles) {
	attached.Put(tx, pb.MessageFilesKey{Seq: seq}, row)
	for _, owner := range tellOwners(tx, row, false) {
		if key := (pb.FileSenderKey{User: owner}); !senders.Has(tx, key) {
			senders.Put(tx, key, &pb.FileSender{})
			if owner != tx.Caller().Number { // Erasure finds the sender's own conversations through their dialogs.
				tx.Tell(userOf(tx, owner), &pb.FileCopiedRequest{ConversationId: tx.Self().ID})
			}
		}
	}
}

// copied runs on a file's owner and records a conversation that holds a copy. If the owner is already
// erased, it makes that conversation forget them instead.
func copied(tx *entity.Tx, req *pb.FileCopiedRequest) (*pb.FileCopiedResponse, error) {
	if there := entity.Conversation(tx.Self().Tenant, req.ConversationId); user.Accounts.Has(tx) {
		user.AddDataLocation(tx, there)
	} else {
		user.PropagateErasure(tx, there)
	}
	return &pb.FileCopiedResponse{}, nil
}

func userOf(v entity.Viewer, number uint64) entity.Ref {
	return entity.Ref{Tenant: v.Self().Tenant, Kind: pb.Kind_USER, ID: number}
}

func detach(tx *entity.Tx, seq uint64, row *pb.MessageFiles) {
	attached.Delete(tx, pb.MessageFilesKey{Seq: seq})
	if !row.Closed {
		tellOwners(tx, row, true)
	}
	if row.Until != 0 {
		endOnce(tx, seq)
	}
}

// tellOwners tells the owner of each file to add a reference, or to release one if ended is true. It
// returns the owners' user numbers.
func tellOwners(tx *entity.Tx, row *pb.MessageFiles, ended bool) (owners []uint64) {
	for _, ref := range row.GetRefs() {
		if owner, id := parseRef(tx, ref); owner != 0 {
			tx.Tell(userOf(tx, owner), &pb.UseFileRequest{Id: id, Ended: ended, Lent: row.Lent})
			owners = append(owners, owner)
		}
	}
	return owners
}

func ownedBy(v entity.Viewer, row *pb.MessageFiles, person uint64) bool {
	return slices.ContainsFunc(row.Refs, func(ref string) bool {
		owner, _ := parseRef(v, ref)
		return owner == person
	})
}

func reserve(tx *entity.Tx, req *pb.ReserveFilesRequest) (*pb.ReserveFilesResponse, error) {
	if owner, id := parseRef(tx, req.Cover); owner != 0 {
		tx.Tell(userOf(tx, owner), &pb.UseFileRequest{Id: id, Ended: req.Ended, Cover: true})
	}
	n := min(len(req.Refs), filesBatch)
	tellOwners(tx, &pb.MessageFiles{Refs: req.Refs[:n]}, req.Ended)
	conversation.ReserveFiles(tx, req.Refs[n:], req.Ended)
	return &pb.ReserveFilesResponse{}, nil
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if row, ok := attached.Get(tx, pb.MessageFilesKey{Seq: gone.Seq}); ok {
		detach(tx, gone.Seq, row)
	}
	return nil
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	from := conversation.FirstDeleted(tx, gone)
	for key := range attached.ScanRange(tx, pb.MessageFilesKey{Seq: from}, pb.MessageFilesKey{Seq: gone.Through + 1}) {
		tx.Continue(&pb.DetachPageRequest{From: key.Seq, Through: gone.Through})
		break
	}
	return nil
}

func detachPage(tx *entity.Tx, req *pb.DetachPageRequest) (*pb.DetachPageResponse, error) {
	left := filesBatch
	for key, row := range attached.ScanRange(tx, pb.MessageFilesKey{Seq: req.From}, pb.MessageFilesKey{Seq: req.Through + 1}) {
		left--
		if left < 0 {
			tx.Continue(&pb.DetachPageRequest{From: key.Seq, Through: req.Through})
			break
		}
		detach(tx, key.Seq, row)
	}
	return &pb.DetachPageResponse{}, nil
}

// beforeForgetPerson starts revoking the messages in which an erased user sent their own files. This happens even
// if the user's other messages are kept, because a photo or a voice cannot be anonymized.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if key := (pb.FileSenderKey{User: req.User}); senders.Has(tx, key) {
		senders.Delete(tx, key)
		if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok && !entity.IsBot(m.UserId) {
			tx.Continue(&pb.ForgetFilesPageRequest{User: req.User})
		}
	}
	return nil
}

func forgetPage(tx *entity.Tx, req *pb.ForgetFilesPageRequest) (*pb.ForgetFilesPageResponse, error) {
	var theirs []uint64
	looked, owned := 0, 0
	for key, row := range attached.ScanAfter(tx, nil, pb.MessageFilesKey{Seq: req.After}) {
		if ownedBy(tx, row, req.User) {
			owned++
			if isUploadersOwn(tx, key.Seq) {
				theirs = append(theirs, key.Seq)
			}
		}
		looked++
		if looked == scanBatch || owned == conversation.RevokeBatch {
			tx.Continue(&pb.ForgetFilesPageRequest{User: req.User, After: key.Seq})
			break
		}
	}
	for _, seq := range theirs {
		conversation.RevokeAsServer(tx, seq)
	}
	return &pb.ForgetFilesPageResponse{}, nil
}

// isUploadersOwn reports whether a message with an erased user's file is that user's own. A forwarded copy is not,
// because it follows its original.
func isUploadersOwn(tx *entity.Tx, seq uint64) bool {
	event := tx.Event(seq)
	if event == nil || event.By != "" { // The message has expired, or its author still has an account.
		return false
	}
	sent, _ := event.Body.(*pb.MessageSent)
	if sent.GetForwarded() != nil || sent.GetContent().GetSticker().GetPack() != "" || sent.GetImported().GetAuthor() != 0 {
		return false
	}
	if post, ok := conversation.UnsignedPosts.Get(tx, pb.UnsignedPostKey{Seq: seq}); ok {
		return conversation.Name(tx, post.Author) == ""
	}
	return sent.GetImported() == nil || !conversation.HidesMembers(tx)
}

func shared(v *entity.View, req *pb.SharedFilesRequest) (*pb.SharedFilesResponse, error) {
	if _, err := conversation.RequireFileAccess(v); err != nil && !conversation.IsVisitor(v) {
		return nil, err
	}
	_, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.SharedFilesResponse{}
	limit := min(int(cmp.Or(req.Limit, sharedPage)), conversation.HistoryPage.Of(v))
	before := min(cmp.Or(req.Before, math.MaxUint64), scope.Last(v.Head().Seq)+1)
	if !conversation.HasPosts(v) && !conversation.IsThread(v) {
		fill(v, scope, resp, attachmentsIn(v, scope, 0, before), limit, scanBatch)
		return resp, nil
	}
	from := conversation.ScanWindowStart(v, before)
	v.Unlimited(func() { fill(v, scope, resp, attachmentsIn(v, scope, from, before), limit, conversation.MaxScanWindow) })
	if resp.Before == 0 && len(scope.Intervals) > 0 && from > scope.Intervals[0].From {
		resp.Before = from
	}
	return resp, nil
}

// attachmentsIn yields the messages with files in [from, before), newest first. It skips seqs outside the
// scope's intervals, so that they cannot leak through a cursor.
func attachmentsIn(v *entity.View, scope entity.ReadScope, from, before uint64) iter.Seq2[uint64, *pb.MessageFiles] {
	return func(yield func(uint64, *pb.MessageFiles) bool) {
		for _, in := range slices.Backward(scope.Intervals) {
			for key, row := range attached.ScanBefore(v, pb.MessageFilesKey{Seq: min(before, cmp.Or(in.Through, v.Head().Seq)+1)}) {
				if key.Seq < max(from, in.From) {
					break
				}
				if !yield(key.Seq, row) {
					return
				}
			}
		}
	}
}

// fill adds up to limit visible messages to resp. The parameter most limits the rows scanned.
func fill(v *entity.View, scope entity.ReadScope, resp *pb.SharedFilesResponse, all iter.Seq2[uint64, *pb.MessageFiles], limit, most int) {
	looked, bytes := 0, 0
	fetch := func(seq uint64, _ *pb.MessageFiles) { v.PrefetchVisible(scope, v.EventsAt(seq), 1) }
	for seq, row := range entity.ReadAhead(v, all, limit, most, fetch) {
		looked++
		if looked <= most && !scope.Allows(seq) {
			continue // Skip even on a full page, or the cursor would reveal that a hidden post has files.
		}
		if looked > most || len(resp.Events) == limit || bytes > entity.MaxPageBytes/2 {
			resp.Before = seq + 1
			return
		}
		if _, message, err := conversation.MessageWithin(v, seq, scope); err == nil && isSharedFile(message.Content) && row.Until == 0 {
			event := v.Visible(v.Event(seq), scope).Wire()
			resp.Events = append(resp.Events, event)
			bytes = bytes + entity.EncodedSize(event)
		}
	}
}

// isSharedFile reports whether Shared lists a message that has files. The file of a text is its link preview.
func isSharedFile(c *pb.Content) bool { return c != nil && c.GetSticker() == nil && c.GetText() == nil }
