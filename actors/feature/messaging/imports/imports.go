// Package imports copies chat history from other services into new conversations.
//
// imports.go appends messages, content.go adapts their content, authors.go stores the authors who are not members,
// and claims.go links those authors to accounts. The profiles, groups and directs features implement Imports.User,
// Imports.Group and Imports.Direct. conversation/imports.go has the rules that other features need.
//
// Each batch raises the log's recovery floor, so that a connected client reloads a page instead of replaying every
// event. Imported files have an owner, because they would otherwise escape every quota. The simulation's oracle does
// not model imports, so it checks them only with Verify.
package imports

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strconv"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Imports service.
var Feature = entity.Feature{Name: "imports", Parts: []entity.Part{
	entity.Command(importMessages),
	entity.Command(importReplies),
	entity.Query(find),
	entity.Query(checkRoot),
	entity.After(onMessageSent),

	entity.Query(checkUser),
	entity.Command(addAuthor),
	entity.Before(beforeForgetPerson),
	entity.After(onMessagesExpired),

	entity.Query(listAuthors),
	entity.Command(claim),
	entity.Command(decideClaim),
	entity.After(onMemberExit[*pb.MemberLeft]),
	entity.After(onMemberExit[*pb.MemberRemoved]),
	entity.Command(deleteAuthor),
	entity.Command(updateAuthor),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

var maxPerDay = policy.NewInt("max_imported_messages_per_day", 40_000, policy.Setting[int]{Unit: "messages", Min: 1, Max: 10_000_000,
	About: "limits the messages that a user can import per day. Server keys are exempt. The default is the size of WhatsApp's largest " +
		"export, and leaves a user enough of account_daily_write_bytes to chat."})

const (
	// maxBatch limits the messages in a request, to about a millisecond of work.
	maxBatch = 200
	// maxBatchCost limits the rows and tells of a Step. With one more message, it fits every policy's step_writes.
	maxBatchCost = 800
	// lockTimeout is how long an interrupted import keeps members from sending messages, which would end it halfway.
	// Adding the members last would need no lock, but would leave an interrupted import without an owner.
	lockTimeout = time.Hour
	// maxClockError is how far in the future the first message of a conversation can be. It covers a wrong time zone.
	maxClockError = 24 * time.Hour
)

var imported = entity.TableBy[pb.ImportedMessageKey]()

func importMessages(tx *entity.Tx, req *pb.ImportMessagesRequest) (*pb.ImportMessagesResponse, error) {
	me, err := requireImportTarget(tx)
	if err != nil {
		return nil, err
	}
	b := newBatch(tx, tx.Self().ID)
	b.isOpen = b.isOpen && (tx.Caller().IsTenant() || isOnlyMember(tx))
	results, err := b.run(req.Messages)
	if err != nil || !b.isOpen && b.state.LockedUntil == 0 {
		return &pb.ImportMessagesResponse{Results: results}, err
	}
	if b.added > 0 {
		b.state.Importer = cmp.Or(b.state.Importer, me.Number)
	}
	b.state.LockedUntil = 0
	if req.More && b.isOpen {
		b.state.LockedUntil = tx.Now().Add(lockTimeout).UnixMilli()
	}
	wasLocked := conversation.Of(tx).ImportState.GetLockedUntil() != 0
	b.save()
	if b.state.LockedUntil == 0 && (wasLocked || b.added > 0) {
		tx.EmitAnonymous(&pb.ImportChanged{})
	}
	return &pb.ImportMessagesResponse{Results: results}, nil
}

// requireImportTarget returns the caller's member row if they may import into this conversation.
func requireImportTarget(tx *entity.Tx) (*pb.Member, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	switch info := conversation.Of(tx); {
	case info.Type != pb.Conversation_GROUP && info.Type != pb.Conversation_CHANNEL && info.Type != pb.Conversation_DIRECT:
		return nil, conversation.ErrNotGroupOrChannel
	case me.Role != pb.Role_OWNER || !tx.Caller().IsTenant() && (info.Type != pb.Conversation_GROUP || info.ParentId != 0):
		return nil, errImportRequiresOwner
	}
	return me, cmp.Or(conversation.RequireUnencrypted(tx), conversation.RequireImporter(tx))
}

// isOnlyMember reports whether no one but the owner has ever joined. A user cannot import after that, because they
// could add messages under a name that a member has claimed.
func isOnlyMember(v entity.Viewer) bool { return conversation.Of(v).NextNumber == 2 }

// importReplies runs on the thread.
func importReplies(tx *entity.Tx, req *pb.ImportRepliesRequest) (*pb.ImportRepliesResponse, error) {
	root, err := entity.Ask[*pb.CheckImportedRootResponse](tx, &pb.CheckImportedRootRequest{ConversationId: req.ConversationId, Seq: req.Seq})
	if err != nil {
		return nil, err
	}
	chatType := pb.Conversation_GROUP
	if root.Channel {
		chatType = pb.Conversation_CHANNEL
	}
	tx.MarkImport()
	createThread, _ := entity.Defined[conversation.ThreadCreator](tx, "comments")
	if err := createThread(tx, req.ConversationId, req.Seq, chatType); err != nil {
		return nil, err
	}
	if conversation.Of(tx).DissolvedAt != 0 {
		return nil, conversation.ErrThreadNotFound
	}
	b := newBatch(tx, req.ConversationId)
	results, err := b.run(req.Messages)
	if b.added > 0 {
		b.save()
	}
	return &pb.ImportRepliesResponse{Results: results, ThreadId: tx.Self().ID}, err
}

func checkRoot(v *entity.View, req *pb.CheckImportedRootRequest) (*pb.CheckImportedRootResponse, error) {
	info := conversation.Of(v)
	if !conversation.SupportsChatThreads(v) || info.DissolvedAt != 0 || req.Seq > info.ImportState.GetSeq() || !conversation.MessageExists(v, req.Seq) {
		return nil, conversation.ErrThreadNotFound
	}
	return &pb.CheckImportedRootResponse{Channel: info.Type == pb.Conversation_CHANNEL}, nil
}

func find(v *entity.View, req *pb.FindImportedRequest) (*pb.FindImportedResponse, error) {
	if _, err := requireOwner(v); err != nil {
		return nil, err
	}
	if len(req.SourceIds) > maxBatch {
		return nil, entity.ErrTooManyItems.With("source_ids", maxBatch)
	}
	if len(req.UserIds) > maxBatch {
		return nil, entity.ErrTooManyItems.With("user_ids", maxBatch)
	}
	info := conversation.Of(v)
	resp := &pb.FindImportedResponse{ImportedMessages: info.GetImportState().GetOrdinal(), Members: info.GetMembers()}
	for _, id := range req.UserIds {
		if !entity.ValidUserID(id) {
			return nil, entity.ErrInvalidUserID.With("user_ids")
		}
		if _, isMember := conversation.Member(v, id); isMember {
			resp.MemberIds = append(resp.MemberIds, id)
		}
	}
	for _, id := range req.SourceIds {
		resp.Seqs = append(resp.Seqs, seqOf(v, id))
	}
	return resp, nil
}

func requireOwner(v entity.Viewer) (*pb.Member, error) {
	me, err := conversation.RequireMember(v)
	if err == nil && me.Role != pb.Role_OWNER {
		return nil, errImportRequiresOwner
	}
	return me, err
}

// onMessageSent enforces the lock. Scheduled messages and call records pass, because no client would retry them.
func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if isLocked(tx) && !tx.IsTell() && sent.Content.GetCall() == nil {
		return errImportInProgress
	}
	return nil
}

// isLocked ignores a lock that a clock which was ahead has set.
func isLocked(v entity.Viewer) bool {
	until := conversation.Of(v).GetImportState().GetLockedUntil()
	return until != 0 && until > v.Now().UnixMilli() && until <= v.Now().Add(lockTimeout).UnixMilli()
}

// hashID returns a keyed hash of a source ID, which can be a phone number. It differs between chats.
func hashID(v *entity.View, purpose string, chat uint64, id string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash(purpose, strconv.FormatUint(chat, 10), id))
}

func messageKey(v *entity.View, sourceID string) pb.ImportedMessageKey {
	return pb.ImportedMessageKey{Number: hashID(v, "imported message", v.Self().ID, sourceID)}
}

// seqOf returns the seq of an imported message, or 0.
func seqOf(v *entity.View, sourceID string) uint64 {
	row, _ := imported.Get(v, messageKey(v, sourceID))
	return row.GetSeq()
}

// A batch imports the messages of one request.
type batch struct {
	tx     *entity.Tx
	chat   uint64 // the conversation, or the parent of a thread
	state  *pb.ImportState
	isOpen bool // whether new messages are accepted
	added  int
}

func newBatch(tx *entity.Tx, chat uint64) *batch {
	state := cmp.Or(conversation.Of(tx).ImportState.CloneVT(), &pb.ImportState{})
	return &batch{tx: tx, chat: chat, state: state, isOpen: conversation.AcceptsImports(&tx.View)}
}

// run imports as many of the messages as fit in one Step.
func (b *batch) run(messages []*pb.ImportMessage) ([]*pb.ImportResult, error) {
	if len(messages) > maxBatch {
		return nil, entity.ErrTooManyItems.With("messages", maxBatch)
	}
	if err := requireOwnAuthors(b.tx, messages); err != nil {
		return nil, err
	}
	drafts := entity.Each(b.tx, withinCost(b.tx, messages), b.prepare)
	b.fitTimes(drafts)
	var results []*pb.ImportResult
	for _, d := range drafts {
		if err := b.add(d); err != nil {
			return nil, err
		}
		results = append(results, d.result)
	}
	if ok, err := user.SpendQuota(b.tx, "imports", user.DailyQuota(maxPerDay.Of(b.tx)), b.added); !ok {
		return nil, cmp.Or[error](err, errDailyImportLimitReached.With(maxPerDay.Of(b.tx)))
	}
	return results, nil
}

// requireOwnAuthors returns an error if a user attributes a message or a reaction to another account.
func requireOwnAuthors(v entity.Viewer, messages []*pb.ImportMessage) error {
	if v.Caller().IsTenant() {
		return nil
	}
	isOther := func(id string) bool { return id != "" && id != v.Caller().User }
	namesOther := func(r *pb.ImportReaction) bool { return slices.ContainsFunc(r.UserIds, isOther) }
	for _, m := range messages {
		if isOther(m.Author.GetUserId()) || slices.ContainsFunc(m.Reactions, namesOther) {
			return entity.ErrFieldInvalid.With("user_id", "must be your own; only a server key can import as another user")
		}
	}
	return nil
}

// withinCost returns the messages up to the one that reaches maxBatchCost.
func withinCost(v entity.Viewer, messages []*pb.ImportMessage) []*pb.ImportMessage {
	const perAuthor, perReply, perFile = 3, 6, 3
	authors := map[string]bool{}
	cost := 0
	for i, m := range messages {
		if cost >= maxBatchCost {
			return messages[:i]
		}
		cost += 1 + perFile*len(conversation.Files(m.Content))
		if conversation.IsThread(v) {
			cost += perReply
		}
		if conversation.IsPublic(v) { // for the spam check
			cost++
		}
		if id := authorID(m.Author); !authors[id] {
			authors[id] = true
			cost += perAuthor
		}
		reactors := 0
		for _, r := range m.Reactions {
			reactors += 1 + max(int(r.Count), len(r.UserIds))
		}
		cost += min(reactors, conversation.MaxImportedReactors)
	}
	return messages
}

// A draft is a checked message that has not been stored.
type draft struct {
	source  *pb.ImportMessage
	key     pb.ImportedMessageKey
	at      int64       // the time to store
	content *pb.Content // nil if the message is skipped or a duplicate
	result  *pb.ImportResult
	err     error // rejects the whole batch
}

func (d *draft) warn(w pb.ImportResult_Warning) { d.result.Warnings = append(d.result.Warnings, w) }

func (d *draft) skip(err error) {
	d.content = nil
	d.result = &pb.ImportResult{Status: pb.ImportResult_SKIPPED, Error: entity.Public(err).Proto()}
}

// prepare checks a message. It writes nothing, because it runs again when its asks are answered.
func (b *batch) prepare(m *pb.ImportMessage) *draft {
	d := &draft{source: m, key: messageKey(&b.tx.View, m.SourceId), result: &pb.ImportResult{}}
	if imported.Has(b.tx, d.key) {
		return d
	}
	err := b.validate(m)
	if err == nil {
		entity.Together(b.tx,
			func() { d.err = requireAccount(b.tx, m.Author.GetUserId()) },
			func() { d.content, err = acceptContent(b.tx, d) })
	}
	if err != nil {
		d.skip(err)
	}
	return d
}

// fitTimes sets the drafts' times. They never decrease, because searches and retention rely on that.
func (b *batch) fitTimes(drafts []*draft) {
	drafts = slices.DeleteFunc(slices.Clone(drafts), func(d *draft) bool { return d.content == nil })
	var times []int64
	for _, d := range drafts {
		times = append(times, d.source.At)
	}
	now := b.tx.Now().UnixMilli()
	for i, at := range conversation.FitTimes(times, b.state.At, now) {
		drafts[i].at = cmp.Or(at, now)
		if at == 0 && times[i] > now+maxClockError.Milliseconds() { // Storing it as now would raise all later times.
			drafts[i].skip(entity.ErrFieldInvalid.With("at", "must be in Unix milliseconds, and not in the future"))
		}
	}
}

func (b *batch) validate(m *pb.ImportMessage) error {
	if err := conversation.ValidateImportedTimes(m); err != nil {
		return err
	}
	ttl := conversation.ExpiresBefore(b.tx, b.tx.Now().UnixMilli(), time.UnixMilli(m.At), 0)
	switch {
	case ttl != 0:
		return errImportedMessageExpired.With(conversation.DurationLabel(ttl))
	case m.Author.GetUserId() == "" && cleanName(m.Author.GetName()) == "" && (m.Author != nil || !b.tx.Caller().IsTenant()):
		return entity.ErrFieldRequired.With("author.name")
	}
	return conversation.ValidateSourceID("source_id", m.SourceId)
}

// add stores a draft, unless it is skipped or a duplicate.
func (b *batch) add(d *draft) error {
	tx := b.tx
	if row, ok := imported.Get(tx, d.key); ok {
		d.result = &pb.ImportResult{Status: pb.ImportResult_DUPLICATE, Seq: row.Seq}
		return nil
	}
	switch {
	case d.err != nil || d.content == nil:
		return d.err
	case !b.isOpen:
		return conversation.ErrImportRequiresNewChat
	}
	author, err := b.authorNumber(d.source.Author)
	if err != nil {
		return err
	}
	sent := b.message(d)
	d.result.Status = pb.ImportResult_IMPORTED
	d.result.Seq = tx.EmitImported(sent, time.UnixMilli(d.at), author)
	imported.Put(tx, d.key, &pb.ImportedMessage{Seq: d.result.Seq})
	recordAuthorship(tx, d.source.Author.GetUserId())
	runHook(tx, "files", sent, d.source)
	runHook(tx, "comments", sent, d.source)
	runHook(tx, "automod", sent, d.source)
	if !runHook(tx, "reactions", sent, d.source) {
		d.warn(pb.ImportResult_REACTIONS_DROPPED)
	}
	b.state.Seq = d.result.Seq
	b.state.Ordinal = tx.Head().Ordinal
	b.state.At = d.at
	b.added++
	return nil
}

// message returns a draft's event.
func (b *batch) message(d *draft) *pb.MessageSent {
	m := d.source
	now := b.tx.Now().UnixMilli()
	sent := &pb.MessageSent{Content: d.content, System: m.Author == nil, Imported: &pb.Imported{ForwardedFrom: cleanName(m.ForwardedFrom)}}
	if original := cmp.Or(m.OriginalAt, m.At); original != d.at {
		sent.Imported.OriginalAt = original
	}
	if d.at != m.At {
		d.warn(pb.ImportResult_TIME_ADJUSTED)
	}
	if m.EditedAt > 0 {
		sent.EditedAt = min(max(m.EditedAt, d.at), now)
	}
	if m.ReplyToId != "" {
		sent.ReplyTo = seqOf(&b.tx.View, m.ReplyToId)
		if sent.ReplyTo == 0 {
			d.warn(pb.ImportResult_REPLY_NOT_FOUND)
		}
	}
	return sent
}

func runHook(tx *entity.Tx, feature string, sent *pb.MessageSent, source *pb.ImportMessage) (complete bool) {
	hook, _ := entity.Defined[conversation.ImportHook](tx, feature)
	return hook(tx, sent, source)
}

// save stores the import's state.
func (b *batch) save() {
	info := conversation.Info.Edit(b.tx)
	info.ImportState = b.state
	conversation.Info.Put(b.tx, info)
	if b.added > 0 {
		b.tx.ResetClients()
	}
}
