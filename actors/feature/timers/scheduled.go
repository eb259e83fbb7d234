package timers

import (
	"slices"
	"time"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// A scheduled message is a row until its time. Then it is sent like any other message: only
// then is it checked whether the author may send it. If not, the row stays for a while, so that they learn of it and keep their words.

var (
	waiting     = entity.TableBy[pb.ScheduledMessageKey]()
	sendOrder   = entity.TableBy[pb.ScheduledOrderKey]()
	waitingHead = entity.OneRow[pb.ScheduledHead]()
)

func schedule(tx *entity.Tx, req *pb.ScheduleRequest) (*pb.ScheduleResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if conversation.IsThread(tx) {
		return nil, entity.Errorf(entity.Invalid, "a comment cannot be scheduled")
	}
	row := &pb.ScheduledMessage{Content: req.Content, Reply: req.Reply, At: req.At}
	if err := accept(tx, row, nil); err != nil {
		return nil, err
	}
	n := waiting.Count(tx, pb.ScheduledMessageByMember(me.Number))
	if most := maxScheduled.Of(tx); n >= most {
		return nil, entity.Errorf(entity.TooLarge, "you can have at most %d scheduled messages in a conversation", most)
	}
	if err := chargeDailyQuota(tx, row); err != nil {
		return nil, err
	}
	head := waitingHead.Edit(tx)
	head.Id++
	waitingHead.Put(tx, head)
	put(tx, me, head.Id, row)
	return &pb.ScheduleResponse{Id: head.Id}, nil
}

// accept checks a message, and completes its content.
func accept(tx *entity.Tx, row *pb.ScheduledMessage, replaced *pb.Content) (err error) {
	switch wait, most := time.UnixMilli(row.At).Sub(tx.Now()), scheduleMax.Of(tx); {
	case wait <= 0:
		return entity.Errorf(entity.Invalid, "the time must be in the future")
	case row.Content.GetImage().GetOnce(): // By then the conversation may be too large for it.
		return entity.Errorf(entity.Invalid, "a picture that opens once cannot be scheduled")
	case wait > most:
		return entity.Errorf(entity.TooLarge, "a message can be scheduled at most %s ahead", conversation.FormatDuration(most))
	}
	if row.Content, err = conversation.AcceptContent(tx, row.Content, replaced); err != nil {
		return err
	}
	if err := requireFiles(tx, row); err != nil {
		return err
	}
	return conversation.RequireContent(tx, row.Content) // Now, while they can be told. It is checked again when it is sent.
}

// timeToFetch is how long the files of a message must last after it is sent. It is half of the shortest file_ttl.
const timeToFetch = 12 * time.Hour

// requireFiles refuses a message whose files would be gone before its readers have them.
func requireFiles(tx *entity.Tx, row *pb.ScheduledMessage) error {
	life, refs := conversation.FileTTL.Of(tx), conversation.Files(row.Content)
	if life == policy.Unlimited || len(refs) == 0 {
		return nil
	}
	own, err := entity.Ask[*pb.DescribeFilesResponse](tx, &pb.DescribeFilesRequest{Refs: refs})
	for _, f := range own.GetFiles() {
		if row.At > tx.CorrectedTime(f.At).Add(life-timeToFetch).UnixMilli() {
			return entity.Errorf(entity.Conflict, "files are deleted %s after their upload; choose an earlier time", conversation.FormatDuration(life))
		}
	}
	return err
}

// put stores a message, sets its timer and informs the author's devices.
func put(tx *entity.Tx, me *pb.Member, id uint64, row *pb.ScheduledMessage) {
	key := pb.ScheduledMessageKey{Member: me.Number, Id: id}
	old, replaces := waiting.Get(tx, key)
	if replaces {
		sendOrder.Delete(tx, sendOrderKey(key, old))
	}
	sendOrder.Put(tx, sendOrderKey(key, row), &pb.ScheduledOrder{})
	conversation.ReserveFiles(tx, filesOnlyIn(row, old), false)
	conversation.ReserveFiles(tx, filesOnlyIn(old, row), true)
	row.ChangedAt, row.ChangedBy, row.Refused = tx.Now().UnixMilli(), tx.Caller().Device, false
	waiting.Put(tx, key, row)
	tx.TellAt(key.AppendTo(nil), time.UnixMilli(row.At), &pb.SendScheduledRequest{Member: me.Number, Id: id})
	tx.SignalTo([]uint64{tx.Caller().Number}, &pb.ScheduledChanged{})
}

// filesOnlyIn returns the files that one version of a message has, and another has not.
func filesOnlyIn(one, other *pb.ScheduledMessage) []string {
	common := conversation.Files(other.GetContent())
	return slices.DeleteFunc(conversation.Files(one.GetContent()), func(ref string) bool { return slices.Contains(common, ref) })
}

func sendOrderKey(key pb.ScheduledMessageKey, row *pb.ScheduledMessage) pb.ScheduledOrderKey {
	return pb.ScheduledOrderKey{Member: key.Member, At: uint64(row.At), Id: key.Id}
}

// drop deletes a message with its timer, and lets its files go.
func drop(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) {
	waiting.Delete(tx, key)
	sendOrder.Delete(tx, sendOrderKey(key, row))
	tx.CancelTimer(key.AppendTo(nil), &pb.SendScheduledRequest{})
	conversation.ReserveFiles(tx, conversation.Files(row.Content), true)
}

// remove is drop for the author, whose devices it informs.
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
	if row, ok := waiting.Get(tx, key); !ok || row.Leaving {
		return nil, errNotScheduled(req.Id)
	}
	row := waiting.Edit(tx, key)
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
		// In the next millisecond, through the same timer as all others.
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

func errNotScheduled(id uint64) error {
	return entity.Errorf(entity.NotFound, "message %d is not scheduled; it may have been sent already", id)
}

// cancelScheduled also works for people who have left, because the message is still theirs.
func cancelScheduled(tx *entity.Tx, req *pb.CancelScheduledRequest) (*pb.CancelScheduledResponse, error) {
	me, err := conversation.RequireReader(tx)
	if err != nil {
		return nil, err
	}
	key := pb.ScheduledMessageKey{Member: me.Number, Id: req.Id}
	row, ok := waiting.Get(tx, key)
	if !ok || row.Leaving {
		return nil, errNotScheduled(req.Id)
	}
	remove(tx, key, row)
	return &pb.CancelScheduledResponse{}, nil
}

func scheduled(v *entity.View, req *pb.ScheduledRequest) (*pb.ScheduledResponse, error) {
	me, err := conversation.RequireReader(v)
	if err != nil {
		return nil, err
	}
	resp, bytes := &pb.ScheduledResponse{}, 0
	last := pb.ScheduledMessageKey{Member: me.Number, Id: req.After}
	author, _ := user.QueryStatus(v, v.Caller().User) // Without an answer the list is still of use.
	for key, row := range waiting.ScanAfter(v, pb.ScheduledMessageByMember(me.Number), last) {
		if row.Leaving {
			continue
		}
		item := &pb.ScheduledItem{Id: key.Id, Content: row.Content, Reply: row.Reply, At: row.At, Stopped: predatesReclaim(row, author), Refused: row.Refused}
		if bytes += entity.EncodedSize(item); bytes > entity.MaxPageBytes && len(resp.Messages) > 0 {
			resp.More = true
			break
		}
		resp.Messages = append(resp.Messages, item)
	}
	return resp, nil
}

// predatesReclaim reports whether a message is from before its author took their account back, and so may be a thief's.
// So may one that another device has changed in the seconds after: its call was on its way.
func predatesReclaim(row *pb.ScheduledMessage, author *pb.PersonStatusResponse) bool {
	const onItsWay = 10 * time.Second
	after := time.Duration(row.ChangedAt-author.GetReclaimedAt()) * time.Millisecond
	return author.GetReclaimedAt() != 0 && (after < 0 || after < onItsWay && row.ChangedBy != author.ReclaimedBy)
}

// beforeForgetPerson deletes what waits for an erased person, or the next one with their id would get it. The
// timers then find nothing.
func beforeForgetPerson(tx *entity.Tx, req *pb.ForgetPersonRequest) error {
	if conversation.Of(tx).GetType() == pb.Conversation_DIRECT && conversation.Members.Has(tx, pb.MemberKey{User: req.User}) && waitingHead.Has(tx) {
		var files []string
		for _, row := range waiting.Scan(tx, nil) {
			files = append(files, conversation.Files(row.Content)...)
		}
		conversation.ReserveFiles(tx, files, true)
		waiting.DeleteAll(tx, nil)
		sendOrder.DeleteAll(tx, nil)
	}
	return nil
}

// onGroupDissolved begins to delete what waits for a tribe, whose posts all go with it.
func onGroupDissolved(tx *entity.Tx, _ *pb.GroupDissolved) error {
	if conversation.Of(tx).Type == pb.Conversation_TRIBE && waiting.Any(tx, nil) {
		tx.Continue(&pb.DropScheduledRequest{})
	}
	return nil
}

// dropBatch is the number of messages that one Step deletes.
const dropBatch = 100

func dropScheduled(tx *entity.Tx, req *pb.DropScheduledRequest) (*pb.DropScheduledResponse, error) {
	left := dropBatch
	for key, row := range waiting.Scan(tx, nil) {
		if left--; left < 0 {
			tx.Continue(req)
			break
		}
		drop(tx, key, row)
	}
	return &pb.DropScheduledResponse{}, nil
}

// askAgainAfter is how long a message waits whose author cannot be read. 5 min: a repair takes longer.
const askAgainAfter = 5 * time.Minute

// sendScheduled sends the message as if its author had sent it now. If the message to which it
// replies no longer exists, it is sent without the reply.
func sendScheduled(tx *entity.Tx, req *pb.SendScheduledRequest) (*pb.SendScheduledResponse, error) {
	key := pb.ScheduledMessageKey{Member: req.Member, Id: req.Id}
	row, ok := waiting.Get(tx, key)
	switch {
	case !ok || row.Leaving:
		return &pb.SendScheduledResponse{}, nil
	case due(row).After(tx.Now()):
		tx.TellAt(key.AppendTo(nil), due(row), req) // The timer ran too early.
		return &pb.SendScheduledResponse{}, nil
	case row.Refused:
		remove(tx, key, row)
		return &pb.SendScheduledResponse{}, nil
	}
	author, err := user.QueryStatus(tx, tx.Caller().User)
	if err != nil { // They may be suspended. A refusal as overloaded would hold up the other timers here.
		tx.TellAt(key.AppendTo(nil), tx.Now().Add(askAgainAfter), req)
		return &pb.SendScheduledResponse{}, nil
	}
	if first, earlier := firstDue(tx, key, row); first != key { // Its timer is overtaken, or waits for an answer.
		tx.TellAt(key.AppendTo(nil), tx.Now(), req)
		key, row = first, earlier
	}
	if author.Suspended || predatesReclaim(row, author) {
		remove(tx, key, row)
	} else {
		dispatch(tx, key)
	}
	return &pb.SendScheduledResponse{}, nil
}

// refusedTTL is how long a message stays that could not be sent. A week: its author may be on holiday.
const refusedTTL = 7 * 24 * time.Hour

// due returns when a message is sent or, if it was refused, deleted.
func due(row *pb.ScheduledMessage) time.Time {
	if row.Refused {
		return time.UnixMilli(row.At).Add(refusedTTL)
	}
	return time.UnixMilli(row.At)
}

// dispatch has a message sent, and then settled. No other tell of this conversation to itself comes between the two.
func dispatch(tx *entity.Tx, key pb.ScheduledMessageKey) {
	row := waiting.Edit(tx, key)
	row.Leaving = true
	waiting.Put(tx, key, row)
	sendOrder.Delete(tx, sendOrderKey(key, row))
	send := &pb.SendRequest{ConversationId: tx.Self().ID, Content: row.Content}
	if _, _, err := conversation.ReplyTarget(tx, row.Reply); err == nil {
		send.Reply = row.Reply
	}
	tx.Continue(send)
	tx.Continue(&pb.FinishScheduledRequest{Member: key.Member, Id: key.Id})
}

// beforeSend notes that a scheduled message was sent. A refusal takes that back, like all else.
func beforeSend(tx *entity.Tx, _ *pb.SendRequest) error {
	if tx.IsTell() {
		markSent(tx, true)
	}
	return nil
}

func markSent(tx *entity.Tx, sent bool) (before bool) {
	head := waitingHead.Edit(tx)
	before, head.Sent = head.Sent, sent
	waitingHead.Put(tx, head)
	return before
}

func finishScheduled(tx *entity.Tx, req *pb.FinishScheduledRequest) (*pb.FinishScheduledResponse, error) {
	key, sent := pb.ScheduledMessageKey{Member: req.Member, Id: req.Id}, markSent(tx, false)
	switch row := waiting.Edit(tx, key); {
	case !row.Leaving: // An erasure has deleted it.
	case sent, !conversation.Numbers.Has(tx, pb.MemberNumberKey{Member: req.Member}): // No timer may name somebody who is being erased.
		remove(tx, key, row)
	default:
		row.Leaving, row.Refused = false, true
		waiting.Put(tx, key, row)
		tx.TellAt(key.AppendTo(nil), due(row), &pb.SendScheduledRequest{Member: req.Member, Id: req.Id})
		tx.SignalTo([]uint64{tx.Caller().Number}, &pb.ScheduledChanged{})
	}
	return &pb.FinishScheduledResponse{}, nil
}

// firstDue returns the earliest message of the author of one that is due. Of two for the same time, it is the one that was scheduled first.
func firstDue(tx *entity.Tx, key pb.ScheduledMessageKey, row *pb.ScheduledMessage) (pb.ScheduledMessageKey, *pb.ScheduledMessage) {
	for turn := range sendOrder.Scan(tx, pb.ScheduledOrderByMember(key.Member)) {
		first := pb.ScheduledMessageKey{Member: key.Member, Id: turn.Id}
		if earlier, ok := waiting.Get(tx, first); ok && earlier.At <= row.At {
			return first, earlier
		}
		break
	}
	return key, row
}
