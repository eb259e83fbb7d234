package timers

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// A scheduled message is stored as a row until it is due, and then goes through Messages.Send with all the
// usual checks. If sending fails, the row is kept until the author cancels or reschedules it, so that they
// do not lose the text.

var (
	scheduledMessages = entity.TableBy[pb.ScheduledMessageKey]()
	sendOrder         = entity.TableBy[pb.ScheduledOrderKey]()
	scheduledHead     = entity.OneRow[pb.ScheduledHead]()
)

func schedule(tx *entity.Tx, req *pb.ScheduleRequest) (*pb.ScheduleResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if conversation.IsThread(tx) {
		return nil, errCommentNotSchedulable
	}
	row := &pb.ScheduledMessage{Content: req.Content, Reply: req.Reply, At: req.At, WithoutSound: req.Silent}
	if err := accept(tx, row, nil); err != nil {
		return nil, err
	}
	n := scheduledMessages.Count(tx, pb.ScheduledMessageByMember(me.Number))
	if most := maxScheduled.Of(tx); n >= most {
		return nil, errTooManyScheduledMessages.With(most)
	}
	if err := chargeDailyQuota(tx, row); err != nil {
		return nil, err
	}
	head := scheduledHead.Edit(tx)
	head.Id = tx.NextID(head.Id)
	scheduledHead.Put(tx, head)
	put(tx, me, head.Id, row)
	return &pb.ScheduleResponse{Id: head.Id}, nil
}

// accept validates a scheduled message and fills in its file metadata.
func accept(tx *entity.Tx, row *pb.ScheduledMessage, replaced *pb.Content) (err error) {
	switch wait, most := time.UnixMilli(row.At).Sub(tx.Now()), scheduleMax.Of(tx); {
	case wait <= 0:
		return errScheduleTimeInPast
	case row.Content.GetImage().GetOnce(): // The conversation could outgrow the limit for view-once images.
		return errViewOnceNotSchedulable
	case wait > most:
		return errScheduleTimeTooFar.With(conversation.DurationLabel(most))
	}
	if row.Content, err = conversation.AcceptContent(tx, row.Content, replaced); err != nil {
		return err
	}
	if err := requireFiles(tx, row); err != nil {
		return err
	}
	return conversation.RequireContent(tx, row.Content) // Fail early. Rights are checked again at send time.
}

// timeToFetch is how long a message's files must remain available after it is sent. It is half the minimum
// file_ttl.
const timeToFetch = 12 * time.Hour

// requireFiles rejects a message whose files would expire before the recipients can download them.
func requireFiles(tx *entity.Tx, row *pb.ScheduledMessage) error {
	life := conversation.FileTTL.Of(tx)
	refs := conversation.Files(row.Content)
	if life == policy.Unlimited || len(refs) == 0 || row.Content.GetSticker().GetPack() != "" { // Stickers in packs do not expire.
		return nil
	}
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: refs})
	for _, f := range own.GetFiles() {
		if row.At > tx.CorrectedTime(f.At).Add(life-timeToFetch).UnixMilli() {
			return errScheduledFilesExpire.With(conversation.DurationLabel(life))
		}
	}
	return err
}

// put stores a scheduled message, sets its timer and notifies the author's devices.
func put(tx *entity.Tx, me *pb.Member, id uint64, row *pb.ScheduledMessage) {
	key := pb.ScheduledMessageKey{Member: me.Number, Id: id}
	old, replaces := scheduledMessages.Get(tx, key)
	if replaces {
		sendOrder.Delete(tx, sendOrderKey(key, old))
	}
	sendOrder.Put(tx, sendOrderKey(key, row), &pb.ScheduledOrder{})
	conversation.ReserveFiles(tx, filesOnlyIn(row, old), false)
	conversation.ReserveFiles(tx, filesOnlyIn(old, row), true)
	row.ChangedAt = tx.Now().UnixMilli()
	row.ChangedBy = tx.Caller().Device
	row.Refused = false
	scheduledMessages.Put(tx, key, row)
	tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.At), &pb.SendScheduledRequest{Member: me.Number, Id: id})
	tx.SignalTo([]uint64{tx.Caller().Number}, &pb.ScheduledChanged{})
}

// filesOnlyIn returns the file refs that appear in the first message but not in the second.
func filesOnlyIn(one, other *pb.ScheduledMessage) []string {
	common := conversation.Files(other.GetContent())
	return slices.DeleteFunc(conversation.Files(one.GetContent()), func(ref string) bool { return slices.Contains(common, ref) })
}

func sendOrderKey(key pb.ScheduledMessageKey, row *pb.ScheduledMessage) pb.ScheduledOrderKey {
	return pb.ScheduledOrderKey{Member: key.Member, At: uint64(row.At), Id: key.Id}
}

// drop deletes a scheduled message, cancels its timer and releases its files.
func drop(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) {
	scheduledMessages.Delete(tx, key)
	sendOrder.Delete(tx, sendOrderKey(key, row))
	tx.CancelTimer(key.AppendTo(nil), &pb.SendScheduledRequest{})
	conversation.ReserveFiles(tx, conversation.Files(row.Content), true)
}

// remove is like drop, but also notifies the author's devices.
func remove(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) {
	drop(tx, key, row)
	tx.SignalTo([]uint64{tx.Caller().Number}, &pb.ScheduledChanged{})
}

func changeScheduled(tx *entity.Tx, req *pb.ChangeScheduledRequest) (*pb.ChangeScheduledResponse, error) {
	me, err := conversation.RequireMember(tx)
	if err != nil {
		return nil, err
	}
	key := pb.ScheduledMessageKey{Member: me.Number, Id: req.Id}
	if row, ok := scheduledMessages.Get(tx, key); !ok || row.Leaving {
		return nil, errScheduledMessageNotFound.With(req.Id)
	}
	row := scheduledMessages.Edit(tx, key)
	if row.RecipientErased {
		return nil, errScheduledRecipientDeleted
	}
	replaced := row.Content
	if req.Content != nil {
		if _, err := conversation.RequireSender(tx); err != nil {
			return nil, err
		}
		row.Content = req.Content
	}
	if req.At != 0 {
		row.At = req.At
	}
	if req.Now {
		// Schedule it for the next millisecond, to reuse the normal timer path.
		row.At = tx.Now().UnixMilli() + 1
	}
	if err := accept(tx, row, replaced); err != nil {
		return nil, err
	}
	if !req.Now {
		if err := chargeDailyQuota(tx, row); err != nil {
			return nil, err
		}
	}
	put(tx, me, req.Id, row)
	return &pb.ChangeScheduledResponse{}, nil
}

// cancelScheduled also accepts former members, who still own their scheduled messages.
func cancelScheduled(tx *entity.Tx, req *pb.CancelScheduledRequest) (*pb.CancelScheduledResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	key := pb.ScheduledMessageKey{Member: me.Number, Id: req.Id}
	row, ok := scheduledMessages.Get(tx, key)
	if !ok || row.Leaving {
		return nil, errScheduledMessageNotFound.With(req.Id)
	}
	remove(tx, key, row)
	return &pb.CancelScheduledResponse{}, nil
}

func scheduled(v *entity.View, req *pb.ScheduledRequest) (*pb.ScheduledResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	resp := &pb.ScheduledResponse{}
	bytes := 0
	last := pb.ScheduledMessageKey{Member: me.Number, Id: req.After}
	author := entity.AskOptional[*pb.PersonStatusResponse](v, &pb.PersonStatusRequest{UserId: v.Caller().User}) // If nil, omit the Stopped flags.
	for key, row := range scheduledMessages.ScanAfter(v, pb.ScheduledMessageByMember(me.Number), last) {
		if row.Leaving {
			continue
		}
		item := &pb.ScheduledItem{
			Id:      key.Id,
			Content: row.Content,
			Reply:   row.Reply,
			At:      row.At,
			Stopped: predatesReclaim(row, author),
			Refused: row.Refused,
			Silent:  row.WithoutSound,
		}
		bytes += entity.EncodedSize(item)
		if bytes > entity.MaxPageBytes && len(resp.Messages) > 0 {
			resp.More = true
			break
		}
		resp.Messages = append(resp.Messages, item)
	}
	return resp, nil
}

// predatesReclaim reports whether a message was last changed before its author reclaimed the account, and
// so may be an attacker's. Changes by other devices in the following seconds also count, because those
// calls may have been in flight.
func predatesReclaim(row *pb.ScheduledMessage, author *pb.PersonStatusResponse) bool {
	const onItsWay = 10 * time.Second
	after := time.Duration(row.ChangedAt-author.GetReclaimedAt()) * time.Millisecond
	return author.GetReclaimedAt() != 0 && (after < 0 || after < onItsWay && row.ChangedBy != author.ReclaimedBy)
}

// beforeForgetPerson refuses the messages that are scheduled for an erased user, so that they cannot reach a new
// account with the same ID.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if conversation.Of(tx).GetType() == pb.Conversation_DIRECT && conversation.Members.Has(tx, pb.MemberKey{User: req.User}) && scheduledHead.Has(tx) {
		refuseAllTo(tx, req.User)
	}
	releaseFilesOf(tx, req.User)
	return nil
}

// releaseFilesOf releases the files of an erased user's scheduled messages, whose rows the kernel deletes.
func releaseFilesOf(tx *entity.Tx, user uint64) {
	m, ok := conversation.Members.Get(tx, pb.MemberKey{User: user})
	if !ok || !scheduledHead.Has(tx) {
		return
	}
	var files []string
	for key, row := range scheduledMessages.Scan(tx, pb.ScheduledMessageByMember(m.Number)) {
		if refs := conversation.Files(row.Content); len(refs) > 0 {
			files = append(files, refs...)
			scheduledMessages.Delete(tx, key) // The kernel may take several Steps, and no file must be released twice.
		}
	}
	conversation.ReserveFiles(tx, files, true)
}

// onGroupDissolved starts deleting the scheduled messages of a conversation that is deleted.
func onGroupDissolved(tx *entity.Tx, said *pb.GroupDissolved) error {
	if !said.Abandoned && scheduledMessages.Any(tx, nil) {
		tx.Continue(&pb.DropScheduledRequest{})
	}
	return nil
}

// dropBatch is the number of messages that one Step deletes.
const dropBatch = 100

func dropScheduled(tx *entity.Tx, req *pb.DropScheduledRequest) (*pb.DropScheduledResponse, error) {
	left := dropBatch
	for key, row := range scheduledMessages.Scan(tx, nil) {
		left--
		if left < 0 {
			tx.Continue(req)
			break
		}
		drop(tx, key, row)
	}
	return &pb.DropScheduledResponse{}, nil
}

// authorRetryDelay is the retry delay when the author's entity cannot be queried. Repairing an entity takes
// longer, so retrying sooner would not help.
const authorRetryDelay = 5 * time.Minute

// sendScheduled sends the message as if its author had sent it now. If the message to which it
// replies no longer exists, it is sent without the reply.
func sendScheduled(tx *entity.Tx, req *pb.SendScheduledRequest) (*pb.SendScheduledResponse, error) {
	key := pb.ScheduledMessageKey{Member: req.Member, Id: req.Id}
	row, ok := scheduledMessages.Get(tx, key)
	switch {
	case !ok || row.Leaving || row.Refused:
		return &pb.SendScheduledResponse{}, nil
	case row.At > tx.Now().UnixMilli():
		tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.At), req) // The timer fired early.
		return &pb.SendScheduledResponse{}, nil
	}
	if wait := slowModeWait(tx); wait > 0 {
		tx.TellAt(key.AppendTo(nil), tx.Now().Add(wait), req)
		return &pb.SendScheduledResponse{}, nil
	}
	author, err := user.QueryStatus(tx, tx.Caller().User)
	if err != nil { // The author may be suspended, so retry later. An overloaded error would stall other timers.
		tx.TellAt(key.AppendTo(nil), tx.Now().Add(authorRetryDelay), req)
		return &pb.SendScheduledResponse{}, nil
	}
	if first, earlier := firstDue(tx, key, row); first != key { // Preserve order if an earlier message's timer is late or retrying.
		tx.TellAt(key.AppendTo(nil), tx.Now(), req)
		key = first
		row = earlier
	}
	switch {
	case predatesReclaim(row, author):
		remove(tx, key, row)
	case author.Suspended:
		refuse(tx, key, proto.CloneOf(row))
	default:
		dispatch(tx, key, !author.Limited || trust.RequirePrivate(tx) == nil)
	}
	return &pb.SendScheduledResponse{}, nil
}

// slowModeWait returns how long slow mode delays the caller's next scheduled message.
func slowModeWait(tx *entity.Tx) time.Duration {
	me, _ := conversation.Member(tx, tx.Caller().User)
	return conversation.SlowModeWait(tx, me)
}

// dispatch queues Messages.Send, followed by FinishScheduled. No other tell from the conversation to
// itself can run between the two. A message that is not allowed skips Messages.Send, and so is marked as refused.
// The second tell is needed because the error of a tell is reported to no one.
func dispatch(tx *entity.Tx, key pb.ScheduledMessageKey, allowed bool) {
	row := scheduledMessages.Edit(tx, key)
	row.Leaving = true
	scheduledMessages.Put(tx, key, row)
	sendOrder.Delete(tx, sendOrderKey(key, row))
	send := &pb.SendRequest{ConversationId: tx.Self().ID, Content: row.Content, Silent: row.WithoutSound}
	if _, _, err := conversation.ReplyTarget(tx, row.Reply); err == nil {
		send.Reply = row.Reply
	}
	if allowed {
		tx.Continue(send)
	}
	tx.Continue(&pb.FinishScheduledRequest{Member: key.Member, Id: key.Id})
}

// beforeSend flags a scheduled message as sent. If the send fails, the flag is rolled back with the rest
// of the Step.
func beforeSend(tx *entity.Tx, _ *pb.SendRequest) error {
	if tx.IsTell() {
		markSent(tx, true)
	}
	return nil
}

func markSent(tx *entity.Tx, sent bool) (before bool) {
	head := scheduledHead.Edit(tx)
	before = head.Sent
	head.Sent = sent
	scheduledHead.Put(tx, head)
	return before
}

func finishScheduled(tx *entity.Tx, req *pb.FinishScheduledRequest) (*pb.FinishScheduledResponse, error) {
	key := pb.ScheduledMessageKey{Member: req.Member, Id: req.Id}
	sent := markSent(tx, false)
	switch row := scheduledMessages.Edit(tx, key); {
	case !row.Leaving: // The row was deleted by an erasure.
	case sent, !conversation.Numbers.Has(tx, pb.MemberNumberKey{Member: req.Member}): // Never set a timer for a user who is being erased.
		remove(tx, key, row)
	case slowModeWait(tx) > 0: // Another message of the author was sent after dispatch.
		row.Leaving = false
		scheduledMessages.Put(tx, key, row)
		sendOrder.Put(tx, sendOrderKey(key, row), &pb.ScheduledOrder{})
		tx.TellAt(key.AppendTo(nil), tx.Now().Add(slowModeWait(tx)), &pb.SendScheduledRequest{Member: req.Member, Id: req.Id})
		tx.SignalTo([]uint64{tx.Caller().Number}, &pb.ScheduledChanged{})
	default:
		refuse(tx, key, row)
	}
	return &pb.FinishScheduledResponse{}, nil
}

// firstDue returns the earliest scheduled message by the same author as row, which may be row itself. Ties
// are broken by creation order.
func firstDue(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) (pb.ScheduledMessageKey, *pb.ScheduledMessage) {
	for turn := range sendOrder.Scan(tx, pb.ScheduledOrderByMember(key.Member)) {
		first := pb.ScheduledMessageKey{Member: key.Member, Id: turn.Id}
		if earlier, ok := scheduledMessages.Get(tx, first); ok && earlier.At <= row.At {
			return first, earlier
		}
		break
	}
	return key, row
}
