// Package reminders reminds a user of a message at a chosen time. A reminder is a row and a timer
// on the user's entity. The conversation is not notified, and the text is not copied.
package reminders

import (
	"cmp"
	"slices"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Reminders service.
var Feature = entity.Feature{Name: "reminders", Parts: []entity.Part{
	entity.Command(set),
	entity.Command(cancel),
	entity.Query(list),
	entity.Command(fire),
	entity.Query(quote),
	entity.OnClockBack(pb.Kind_USER, clockWasAhead),
}}

const (
	day = 24 * time.Hour
	// maxAhead limits how far ahead a reminder can be set. It allows for annual dates such as birthdays.
	maxAhead = 366 * day
	// maxReminders limits a user's reminders, including due ones, so that all their quotes fit in one
	// frame.
	maxReminders = 50
)

// The Reminder table's retention option refers to this key by name.
var _ = policy.NewDuration("reminder_ttl", 30*day, policy.Setting[time.Duration]{Min: day, Max: 366 * day,
	About: "is how long a due reminder stays listed unless the user deletes it. The default is long enough to outlast a " +
		"vacation."})

func set(tx *entity.Tx, req *pb.SetReminderRequest) (*pb.SetReminderResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if _, err := entity.Ask[*pb.ReminderQuoteResponse](tx, &pb.ReminderQuoteRequest{
		ConversationId: req.ConversationId,
		Seq:            req.Seq,
		Until:          req.At,
	}); err != nil {
		return nil, err
	}
	key := pb.ReminderKey{Conversation: req.ConversationId, Message: req.Seq}
	old, had := user.Reminders.Get(tx, key)
	switch {
	case req.At <= 0 || req.At > tx.Now().Add(maxAhead).UnixMilli():
		return nil, errInvalidReminderTime.With(int(maxAhead / day))
	case old.GetAt() == req.At:
		return &pb.SetReminderResponse{}, nil
	case !had && count(tx) >= maxReminders:
		return nil, errTooManyReminders.With(maxReminders)
	}
	user.Reminders.Put(tx, key, &pb.Reminder{At: req.At})
	setTimer(tx, key, req.At)
	tx.Emit(&pb.RemindersChanged{})
	return &pb.SetReminderResponse{}, nil
}

func count(v entity.Viewer) int {
	return user.Reminders.Count(v, nil)
}

// setTimer uses an anonymous timer, because the device that set the reminder may be signed out by the time
// it fires.
func setTimer(tx *entity.Tx, key pb.ReminderKey, at int64) {
	tx.TellAtAnonymous(key.AppendTo(nil), time.UnixMilli(at), &pb.FireReminderRequest{ConversationId: key.Conversation, Seq: key.Message})
}

func cancel(tx *entity.Tx, req *pb.CancelReminderRequest) (*pb.CancelReminderResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if key := (pb.ReminderKey{Conversation: req.ConversationId, Message: req.Seq}); user.Reminders.Has(tx, key) {
		user.Reminders.Delete(tx, key)
		tx.CancelTimer(key.AppendTo(nil), &pb.FireReminderRequest{})
		tx.Emit(&pb.RemindersChanged{})
	}
	return &pb.CancelReminderResponse{}, nil
}

func list(v *entity.View, _ *pb.ListRemindersRequest) (*pb.ListRemindersResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListRemindersResponse{}
	for key, row := range user.Reminders.Scan(v, nil) {
		resp.Reminders = append(resp.Reminders, &pb.ReminderItem{ConversationId: key.Conversation, Seq: key.Message, At: row.At, Due: row.FiredAt != 0})
	}
	quotes := entity.Each(v, resp.Reminders, func(item *pb.ReminderItem) *pb.Quote { // A message that is deleted or hidden has no quote.
		return entity.AskOptional[*pb.ReminderQuoteResponse](v, &pb.ReminderQuoteRequest{ConversationId: item.ConversationId, Seq: item.Seq}).GetQuote()
	})
	for i, item := range resp.Reminders {
		if d, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: cmp.Or(quotes[i].GetParentId(), item.ConversationId)}); !d.GetSettings().GetHidden() {
			item.Quote = quotes[i]
		}
	}
	slices.SortStableFunc(resp.Reminders, func(a, b *pb.ReminderItem) int { return cmp.Compare(a.At, b.At) })
	return resp, nil
}

func fire(tx *entity.Tx, req *pb.FireReminderRequest) (*pb.FireReminderResponse, error) {
	key := pb.ReminderKey{Conversation: req.ConversationId, Message: req.Seq}
	switch row, ok := user.Reminders.Get(tx, key); {
	case !ok || row.FiredAt != 0:
	case tx.Now().UnixMilli() < row.At:
		setTimer(tx, key, row.At) // The timer fired early.
	default:
		user.Reminders.Put(tx, key, &pb.Reminder{At: row.At, FiredAt: tx.Now().UnixMilli()})
		tx.EmitAnonymous(&pb.ReminderDue{ConversationId: req.ConversationId, Seq: req.Seq})
	}
	return &pb.FireReminderResponse{}, nil
}

// clockWasAhead reschedules reminders that fired early because the server's clock was ahead.
func clockWasAhead(tx *entity.Tx) {
	changed := false
	for key, row := range user.Reminders.Scan(tx, nil) {
		if row.FiredAt != 0 && row.At > tx.Now().UnixMilli() {
			user.Reminders.Put(tx, key, &pb.Reminder{At: row.At})
			setTimer(tx, key, row.At)
			changed = true
		}
	}
	if changed {
		tx.EmitAnonymous(&pb.RemindersChanged{})
	}
}

func quote(v *entity.View, req *pb.ReminderQuoteRequest) (*pb.ReminderQuoteResponse, error) {
	if _, err := conversation.RequireReader(v); err != nil {
		return nil, err
	}
	e, sent, err := conversation.Message(v, req.Seq)
	if err != nil {
		return nil, err
	}
	if sent.Revoked {
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	if err := conversation.RequireUnexpiredAt(v, e, sent, req.Until); err != nil {
		return nil, err
	}
	if info := conversation.Of(v); conversation.IsThread(v) && req.Until != 0 { // A comment expires with its post.
		_, err := entity.Ask[*pb.ReminderQuoteResponse](v, &pb.ReminderQuoteRequest{ConversationId: info.ParentId, Seq: info.Post, Until: req.Until})
		if err != nil && entity.Public(err).Code == entity.Conflict {
			return nil, err
		}
	}
	return &pb.ReminderQuoteResponse{Quote: conversation.Quote(v, e, sent)}, nil
}
