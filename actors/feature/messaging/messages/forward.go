package messages

import (
	"cmp"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var maxForwards = policy.NewInt("max_forwards", 100, policy.Setting[int]{Unit: "messages", Min: 1, Max: 100,
	About: "limits the number of messages that one request can forward. The default matches Telegram."})

var maxForwarded = policy.NewInt("max_forwards_per_day", 2000, policy.Setting[int]{Unit: "messages", Min: 1, Max: 1_000_000,
	Profiles: map[string]int{"bench": 1_000_000},
	About: "limits the number of messages that a user can forward per day, because all copies may need to be revoked at once. " +
		"The call that crosses the limit still succeeds. The default allows 100 messages to each of 20 chats."})

// A forwarded message is a snapshot of what the sender sees, with the original's author and time.
// Recipients learn neither the source conversation nor any later edits.
//
// The source conversation tracks every copy, including copies of copies. When the original is revoked or
// expires, all copies are revoked, so forwarding cannot extend a message's lifetime. Revoking a copy
// affects only that copy. Deleting the original for oneself never affects copies, even if every member
// does so.

const (
	// maxCopies limits how often one user can forward a message or its copies. Revoking the original can
	// cost a tell and a Step per copy.
	maxCopies = 100

	// maxForwardBytes limits the total size of the messages in one request, which are held in memory
	// twice. It allows 100 messages of 2.5 KiB.
	maxForwardBytes = 256 << 10

	// maxForwardFiles limits the files in one request. Each file can cost two tells.
	maxForwardFiles = 300

	// revokeCopiesBatch is the number of copies at which a Step stops collecting more to revoke. With the
	// last row's overshoot (under maxCopies) and the continuation, a Step sends at most 900 tells, which
	// every policy allows.
	revokeCopiesBatch = 800

	// scanBatch limits the ForwardedCopies rows that one Step reads.
	scanBatch = 200
)

var (
	copies     = entity.TableBy[pb.ForwardedCopiesKey]()
	copiedFrom = entity.TableBy[pb.ForwardedFromKey]()
	ended      = entity.OneRow[pb.ForwardingEnded]()
)

func forward(tx *entity.Tx, req *pb.ForwardRequest) (*pb.ForwardResponse, error) {
	me, err := conversation.RequireTimedSender(tx, req.AutoDeleteSeconds)
	if err != nil {
		return nil, err
	}
	if len(req.Seqs) > 1 && conversation.SlowModeInterval(tx, me) > 0 {
		return nil, errSlowModeSingleMessage
	}
	lent, err := fetchOriginals(tx, &pb.ReadForForwardRequest{ConversationId: req.ConversationId, Seqs: req.Seqs})
	if err != nil {
		return nil, err
	}
	if ok, err := user.SpendQuota(tx, "forwards", user.DailyQuota(maxForwarded.Of(tx)), len(lent.Messages)); !ok {
		return nil, cmp.Or[error](err, errDailyForwardLimitReached)
	}
	resp := &pb.ForwardResponse{}
	named := attributableAuthors(tx, lent.Messages)
	taken := map[uint64]*pb.RecordCopiesRequest{}
	contents := make([]*pb.Content, len(lent.Messages))
	for i, m := range lent.Messages {
		if contents[i], err = conversation.Copy(tx, m.Content); err != nil {
			return nil, err
		}
	}
	if contents, err = conversation.CheckForwarded(tx, contents); err != nil {
		return nil, err
	}
	for i, m := range lent.Messages {
		whose := m.Forwarded
		if !slices.Contains(named, whose.By) {
			whose = &pb.Forwarded{At: whose.At, Ephemeral: whose.Ephemeral}
		}
		seq := conversation.Send(tx, &pb.MessageSent{Content: contents[i], Forwarded: whose, Generated: m.Generated, Silent: req.Silent})
		copiedFrom.Put(tx, pb.ForwardedFromKey{Seq: seq}, &pb.ForwardedFrom{ConversationId: m.ConversationId, Seq: m.Seq})
		of := cmp.Or(taken[m.ConversationId], &pb.RecordCopiesRequest{})
		of.Seqs = append(of.Seqs, m.Seq)
		of.Copies = append(of.Copies, &pb.ForwardedCopy{ConversationId: tx.Self().ID, Seq: seq})
		taken[m.ConversationId] = of
		resp.Seqs = append(resp.Seqs, seq)
	}
	for _, id := range slices.Sorted(maps.Keys(taken)) {
		tellConversation(tx, id, taken[id])
	}
	conversation.NotifyBotsOfMessages(tx, resp.Seqs...)
	return resp, nil
}

// fetchOriginals reads the messages from the source conversation, which may also be the destination.
func fetchOriginals(tx *entity.Tx, req *pb.ReadForForwardRequest) (*pb.ReadForForwardResponse, error) {
	if req.ConversationId == tx.Self().ID {
		return readForForward(tx, req)
	}
	return entity.Ask[*pb.ReadForForwardResponse](tx, req)
}

// attributableAuthors returns the authors who allow their name on the caller's forwarded copies.
func attributableAuthors(tx *entity.Tx, messages []*pb.ForwardedMessage) (named []string) {
	named = append(named, tx.Caller().User)
	var each []*pb.MayAttributeRequest
	for _, m := range messages {
		asked := slices.ContainsFunc(each, func(one *pb.MayAttributeRequest) bool { return one.UserId == m.Forwarded.By })
		if by := m.Forwarded.By; by != "" && by != named[0] && !asked {
			each = append(each, &pb.MayAttributeRequest{UserId: by})
		}
	}
	for i, one := range entity.AskAll[*pb.MayAttributeResponse](tx, each) {
		if one.Reply.GetYes() {
			named = append(named, each[i].UserId)
		}
	}
	return named
}

func isProtected(v *entity.View, req *pb.IsProtectedRequest) (*pb.IsProtectedResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil && !conversation.HasPosts(v) { // Threads also call this for non-members who can read the post.
		return nil, err
	}
	resp := &pb.IsProtectedResponse{Yes: conversation.ProtectionApplies(v, me, req.Seq)}
	if conversation.HasPosts(v) && conversation.MessageExists(v, req.Seq) {
		resp.Ephemeral = conversation.IsEphemeral(v.Event(req.Seq).Body.(*pb.MessageSent))
	}
	return resp, nil
}

// mayAttribute runs on the original author's entity.
func mayAttribute(v *entity.View, _ *pb.MayAttributeRequest) (*pb.MayAttributeResponse, error) {
	other := user.Requester{Caller: v.Caller(), Acquainted: user.HasDirect(v, v.Caller())}
	return &pb.MayAttributeResponse{Yes: user.May(v, other, pb.PrivacyAction_CREDIT).Allowed}, nil
}

func readForForward(v entity.Viewer, req *pb.ReadForForwardRequest) (*pb.ReadForForwardResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	if err := cmp.Or(conversation.RequireUnencrypted(v), conversation.RequireUnprotected(v, slices.Max(append([]uint64{0}, req.Seqs...)))); err != nil {
		return nil, err
	}
	switch most := maxForwards.Of(v); {
	case len(req.Seqs) == 0:
		return nil, entity.ErrFieldRequired.With("seqs")
	case len(req.Seqs) > most:
		return nil, errTooManyForwardedMessages.With(most)
	}
	lent := &pb.ReadForForwardResponse{}
	scope := v.ReadScope(v.Caller())
	files := 0
	for _, seq := range req.Seqs {
		message, err := copyOf(v, seq, scope)
		if err != nil {
			return nil, err
		}
		lent.Messages = append(lent.Messages, message)
		files = files + len(conversation.Files(message.Content))
	}
	if files > maxForwardFiles {
		return nil, errTooManyForwardedFiles.With(maxForwardFiles)
	}
	if lent.SizeVT() > maxForwardBytes {
		return nil, errForwardTooLarge.With(maxForwardBytes >> 10)
	}
	return lent, nil
}

// copyOf returns the message at seq, prepared for forwarding. If the message is itself a copy, maxCopies
// is enforced later by recordCopies, in the original's conversation.
func copyOf(v entity.Viewer, seq uint64, scope entity.ReadScope) (*pb.ForwardedMessage, error) {
	message, sent, err := conversation.MessageWithin(v, seq, scope)
	if err != nil {
		return nil, err
	}
	made, _ := copies.Get(v, copiesKey(v, seq))
	switch {
	case sent.Revoked:
		return nil, conversation.ErrRevoked.With(seq)
	case conversation.IsStubbed(v, seq) && !conversation.IsChatThread(v) || sent.Content.GetPost() != nil:
		return nil, errPostNotForwardable
	case wasCleared(v, seq):
		return nil, errClearedMessageNotForwardable.With(seq)
	case sent.Content == nil:
		return nil, errMessageEditedWhileAbsent.With(seq)
	case len(made.GetCopies()) >= maxCopies:
		return nil, errMessageForwardedTooOften.With(maxCopies)
	}
	if _, err := conversation.RequireFileAccess(v); err != nil && len(conversation.Files(sent.Content)) > 0 {
		return nil, err // Otherwise a removed member could download the files from the copy.
	}
	lent := &pb.ForwardedMessage{
		ConversationId: v.Self().ID, Seq: seq, Content: sent.Content, Generated: sent.Generated.CloneVT(),
		Forwarded: &pb.Forwarded{By: message.By, At: message.At, Ephemeral: sent.AutoDeleteSeconds != 0},
	}
	if sent.Imported != nil { // A copy is not marked as imported, so it must not vouch for the author.
		lent.Forwarded.By = ""
	}
	if from, ok := copiedFrom.Get(v, pb.ForwardedFromKey{Seq: seq}); ok {
		lent.ConversationId = from.ConversationId
		lent.Seq = from.Seq
		lent.Forwarded = cmp.Or(sent.Forwarded, lent.Forwarded)
	}
	if lent.Generated != nil {
		lent.Generated.More = false // The full text is available only from the original.
		lent.Generated.Care = false // The flag describes the question, which is not forwarded.
	}
	return lent, nil
}

func copiesKey(v entity.Viewer, seq uint64) pb.ForwardedCopiesKey {
	return pb.ForwardedCopiesKey{Seq: seq, User: v.Caller().Number}
}

// tellConversation sends a command to a conversation, which may be this one.
func tellConversation(tx *entity.Tx, conversationID uint64, req proto.Message) {
	if to := entity.Conversation(tx.Self().Tenant, conversationID); to != tx.Self() {
		tx.Tell(to, req)
	} else {
		tx.Continue(req)
	}
}

// recordCopies runs in the source conversation and stores the locations of new copies. The caller is the
// forwarding user, who need not be a member. A copy is revoked if its original no longer exists or the
// caller has reached maxCopies.
func recordCopies(tx *entity.Tx, req *pb.RecordCopiesRequest) (*pb.RecordCopiesResponse, error) {
	var refused []*pb.ForwardedCopy
	for i, seq := range req.Seqs {
		if row := copies.Edit(tx, copiesKey(tx, seq)); !mayHaveCopies(tx, seq) || len(row.Copies) >= maxCopies {
			refused = append(refused, req.Copies[i])
		} else {
			row.Copies = append(row.Copies, req.Copies[i])
			copies.Put(tx, copiesKey(tx, seq), row)
		}
	}
	retractCopies(tx, refused, false)
	return &pb.RecordCopiesResponse{}, nil
}

// retractCopies revokes the given copies, or anonymizes them if onlyName is set. It batches them by
// conversation, because tells to the same conversation are delivered sequentially.
func retractCopies(tx *entity.Tx, all []*pb.ForwardedCopy, onlyName bool) {
	in := map[uint64][]uint64{}
	for _, made := range all {
		in[made.ConversationId] = append(in[made.ConversationId], made.Seq)
	}
	for _, id := range slices.Sorted(maps.Keys(in)) {
		for seqs := range slices.Chunk(in[id], conversation.RevokeBatch) {
			tellConversation(tx, id, &pb.RevokeCopiesRequest{Seqs: seqs, OnlyName: onlyName})
		}
	}
}

// mayHaveCopies reports whether a message may have copies, which is true until it is revoked or
// expires.
func mayHaveCopies(tx *entity.Tx, seq uint64) bool {
	if wasCleared(tx, seq) {
		return false
	}
	return conversation.MessageExists(tx, seq) && !conversation.IsRestrictedPost(tx, seq) || tx.Event(seq) != nil && conversation.WasDeletedByAll(tx, seq)
}

// wasCleared reports whether a stored message was cleared by one user and survives only for a peer whose
// side was closed. The user who cleared it can no longer revoke it.
func wasCleared(v entity.Viewer, seq uint64) bool {
	row, ok := ended.Get(v)
	return ok && row.From <= seq && seq <= row.Through
}

// revokeCopies runs in the conversation that contains the copies. Its events are anonymous, because the
// user who revoked the original may not be a member.
func revokeCopies(tx *entity.Tx, req *pb.RevokeCopiesRequest) (*pb.RevokeCopiesResponse, error) {
	for _, seq := range req.Seqs {
		switch {
		case !req.OnlyName:
			conversation.RevokeAsServer(tx, seq)
		case conversation.MessageExists(tx, seq):
			anonymizeCopy(tx, seq)
		}
	}
	return &pb.RevokeCopiesResponse{}, nil
}

// anonymizeCopy removes an erased author's name from a copy. Like its original, a copy with the author's files is revoked.
func anonymizeCopy(tx *entity.Tx, seq uint64) {
	switch sent := tx.Event(seq).Body.(*pb.MessageSent).CloneVT(); {
	case len(conversation.Files(sent.Content)) > 0 && sent.Content.GetSticker() == nil && !entity.IsBot(sent.Forwarded.GetBy()):
		conversation.RevokeAsServer(tx, seq)
	case sent.Forwarded != nil: // nil for reused files
		sent.Forwarded.By = ""
		tx.Rewrite(seq, sent)
	}
}

func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if key := (pb.ForwardedFromKey{Seq: gone.Seq}); copiedFrom.Has(tx, key) {
		copiedFrom.Delete(tx, key)
	}
	if !conversation.WasDeletedByAll(tx, gone.Seq) {
		revokeAllCopies(tx, gone.Seq, gone.Seq)
	}
	return nil
}

// onPostChanged revokes a post's forwarded copies when its audience is restricted.
func onPostChanged(tx *entity.Tx, changed *pb.PostChanged) error {
	if conversation.IsRestrictedPost(tx, changed.Seq) {
		revokeAllCopies(tx, changed.Seq, changed.Seq)
	}
	return nil
}

// onMessagesExpired revokes the copies of all messages in the range, including messages that a closed side
// retains. Otherwise a block would keep those copies alive forever.
func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	if deleted := conversation.FirstDeleted(tx, gone); deleted > gone.From {
		row := ended.Edit(tx)
		row.From = min(cmp.Or(row.From, gone.From), gone.From)
		row.Through = max(row.Through, deleted-1)
		ended.Put(tx, row)
	}
	copiedFrom.DeleteRange(tx, pb.ForwardedFromKey{Seq: gone.From}, pb.ForwardedFromKey{Seq: gone.Through + 1})
	revokeAllCopies(tx, gone.From, gone.Through)
	return nil
}

// revokeAllCopies starts revoking the copies of a range of messages in the background.
func revokeAllCopies(tx *entity.Tx, from, through uint64) {
	for key := range copies.ScanRange(tx, pb.ForwardedCopiesKey{Seq: from}, pb.ForwardedCopiesKey{Seq: through + 1}) {
		tx.Continue(&pb.RevokeCopiesPageRequest{From: key.Seq, Through: through})
		return
	}
}

func revokeCopiesPage(tx *entity.Tx, req *pb.RevokeCopiesPageRequest) (*pb.RevokeCopiesPageResponse, error) {
	var found []*pb.ForwardedCopy
	looked := 0
	for key, row := range copies.ScanRange(tx, pb.ForwardedCopiesKey{Seq: req.From}, pb.ForwardedCopiesKey{Seq: req.Through + 1}) {
		looked++
		if looked > scanBatch || len(found) >= revokeCopiesBatch {
			tx.Continue(&pb.RevokeCopiesPageRequest{From: key.Seq, Through: req.Through})
			break
		}
		copies.Delete(tx, key)
		found = append(found, row.Copies...)
	}
	retractCopies(tx, found, false)
	return &pb.RevokeCopiesPageResponse{}, nil
}

// beforeForgetPerson starts cleaning up forwarded copies of an erased user's messages. Copies contain the
// author's ID and can outlive the original.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if m, ok := conversation.Members.Get(tx, pb.MemberKey{User: req.User}); ok {
		if copies.Any(tx, nil) {
			tx.Continue(&pb.EraseCopiesPageRequest{Member: m.Number, IsBot: entity.IsBot(m.UserId)})
		}
	}
	return nil
}

func eraseCopiesPage(tx *entity.Tx, req *pb.EraseCopiesPageRequest) (*pb.EraseCopiesPageResponse, error) {
	erases := conversation.EraseMessages.Of(tx) && !req.IsBot
	var found []*pb.ForwardedCopy
	looked := 0
	for key, row := range copies.ScanAfter(tx, nil, pb.ForwardedCopiesKey{Seq: req.Seq, User: req.User}) {
		if isWrittenBy(tx, req.Member, key.Seq) {
			found = append(found, row.Copies...)
			if erases {
				copies.Delete(tx, key) // Avoid retracting the copies again when the original is revoked.
			}
		}
		looked++
		if looked == scanBatch || len(found) >= revokeCopiesBatch {
			tx.Continue(&pb.EraseCopiesPageRequest{Member: req.Member, Seq: key.Seq, User: key.User, IsBot: req.IsBot})
			break
		}
	}
	retractCopies(tx, found, !erases)
	return &pb.EraseCopiesPageResponse{}, nil
}

// isWrittenBy reports whether a member wrote the message at seq, even as a channel's unsigned post.
func isWrittenBy(tx *entity.Tx, member uint32, seq uint64) bool {
	if post, ok := conversation.UnsignedPosts.Get(tx, pb.UnsignedPostKey{Seq: seq}); ok {
		return post.Author == member
	}
	theirs, _ := tx.MessagesBy(member, seq, seq, 1)
	return theirs != nil
}
