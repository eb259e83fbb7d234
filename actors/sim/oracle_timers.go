package sim

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/host"
	"kith/actors/pb"
)

// The oracle learns scheduled actions from durable calls: messages that are to be sent at a
// certain time, and how long messages are kept. Sometimes the driver waits until everything is
// done. Then each action that was due must have happened exactly once, and no row may contain
// a text that nobody may read any more.

// later holds the scheduled actions of a conversation.
type later struct {
	waiting map[scheduled]*pb.ScheduledItem
	leaving []leaving // messages that are due, but not yet settled; the oldest first

	kept uint32            // how long new messages are kept, in seconds; 0: for ever
	ends map[uint64]ending // when messages expire, by seq

	speaks pb.Role // who may send messages
}

// ending holds the time at which a message was sent, an upper bound for that time if the clock
// was set back since, and how long the conversation keeps the message (0: for ever). All are in
// milliseconds.
type ending struct {
	sent, past, kept int64
	least            int64 // the time to which the clock was set back, which may be hours before past
}

// at returns when the message expires, according to what is known at the time now; 0: never.
func (e ending) at(now int64) int64 { return e.after(now, e.kept) }

// after returns when the message is older than life.
func (e ending) after(now, life int64) int64 {
	switch {
	case life <= 0:
		return 0
	case e.sent > now:
		return min(e.past, now) + life
	}
	return e.sent + life
}

// setBack records that all messages so far were sent by now, after the clock was set back to a time.
func (l *later) setBack(to, now int64) {
	for seq, e := range l.ends {
		l.ends[seq] = ending{e.sent, min(e.past, now), e.kept, min(e.least, to)}
	}
}

// behind reports whether a message may stay longer. Messages expire in order, so it has to wait for an
// earlier one that expires later, because the clock was set back between them. And it may be younger than
// it seems, if the time was behind.
func (l *later) behind(seq uint64, now int64, lags map[[2]int64]int64) bool {
	for before, e := range l.ends {
		end := e.at(now)
		for during, by := range lags {
			if end != 0 && during[0] < e.sent && e.sent <= during[1] {
				end += by
			}
		}
		if before <= seq && end > now {
			return true
		}
	}
	return false
}

// scheduled identifies a scheduled message.
type scheduled struct {
	author string
	id     uint64
}

type leaving struct {
	author string
	what   *pb.SendRequest
	item   *pb.ScheduledItem
	tried  bool
	gone   bool // its tribe was dissolved meanwhile
}

func newLater() later {
	return later{waiting: map[scheduled]*pb.ScheduledItem{}, ends: map[uint64]ending{}}
}

// timed returns a function that learns from a Step about scheduled actions. It runs before
// those for the events.
func (o *oracle) timed(b *host.Activation, j *host.Job, turn entity.Env, out *entity.Outcome) func() {
	ref := b.Ref()
	if wrong := o.w.wrong(turn.Now); wrong != "" {
		o.w.fail("%s on %s: %s", jobName(j), ref, wrong)
	}
	for _, l := range turn.Lags {
		during := [2]int64{l.From, l.Through}
		o.w.lags[during] = max(o.w.lags[during], l.By)
	}
	speaks, changed := speakers(ref, out.Writes)
	var learn func(*talk)
	switch {
	case ref.Kind != pb.Kind_CONVERSATION:
	case j.Call() != nil && out.Err == nil && !out.Repeat:
		learn = func(t *talk) { t.later.asked(j.Call(), out.Reply, turn.Now) }
	case j.Due() != nil && j.DeadLetterReason() == "":
		learn = o.fired(j.Due(), turn, out)
	case j.IsTell() && j.Tell().From == ref && j.Tell().Call.Method.Name == "Messages.Send" && !out.Duplicate:
		learn = func(t *talk) { o.sent(t, j.Tell().Call, out.Err) }
	case j.IsTell() && j.Tell().Call.Method.Name == "Timers.FinishScheduled" && !out.Duplicate:
		learn = o.settled
	case j.IsTell() && j.Tell().Call.Method.Name == "Timers.DropScheduled" && !out.Duplicate:
		learn = o.dropped
	}
	if learn == nil && !changed {
		return func() {}
	}
	return func() {
		t := o.talk(ref)
		if learn != nil {
			learn(t)
		}
		if changed {
			t.later.speaks = speaks
		}
	}
}

var conversationTable = byte(proto.GetExtension((&pb.Conversation{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)

// speakers returns which role may send messages, if a Step has changed that.
func speakers(ref entity.Ref, writes []entity.Write) (least pb.Role, changed bool) {
	for _, w := range writes {
		row := &pb.Conversation{}
		if ref.Kind == pb.Kind_CONVERSATION && w.Val != nil && w.Key[kindAt] == byte(ref.Kind) && w.Key[tableAt] == conversationTable &&
			proto.Unmarshal(w.Val, row) == nil {
			least, changed = row.GetPermissions().GetSend(), true
		}
	}
	return least, changed
}

// asked learns from a successful call.
func (l *later) asked(c *entity.Call, reply proto.Message, now time.Time) {
	author := c.Caller.User
	switch req := c.Req.(type) {
	case *pb.ScheduleRequest:
		id := reply.(*pb.ScheduleResponse).Id
		l.waiting[scheduled{author, id}] = &pb.ScheduledItem{Id: id, Content: req.Content, Reply: req.Reply, At: req.At}
	case *pb.ChangeScheduledRequest:
		item := l.waiting[scheduled{author, req.Id}]
		if item.Refused = false; req.Content != nil {
			item.Content = req.Content
		}
		if req.At != 0 {
			item.At = req.At
		}
		if req.Now {
			item.At = now.UnixMilli() + 1
		}
	case *pb.CancelScheduledRequest:
		delete(l.waiting, scheduled{author, req.Id})
	}
}

// fired checks the time at which a timer fires, and follows scheduled messages that are due.
func (o *oracle) fired(d *entity.DueTimer, turn entity.Env, out *entity.Outcome) func(*talk) {
	switch {
	case !out.Duplicate && out.Err == nil && d.At > turn.Now.UnixMilli() && !o.w.setBack:
		o.w.fail("a timer of %s on %s has fired too early; its time is %d", d.Method(), d.Ref, d.At)
	case out.Err != nil && out.Err.Code != entity.Overloaded: // Then it fires again.
		o.w.fail("a timer of %s on %s was refused: %s", d.Method(), d.Ref, out.Err.Msg)
	}
	if d.Method() != "Timers.SendScheduled" || out.Err != nil {
		return nil
	}
	var deleted []uint64
	for _, w := range out.Writes {
		if table, _ := o.w.reg.TableOf(w.Key); table == "ScheduledMessage" && w.Val == nil {
			key, _ := pb.ScheduledMessageKey{}.TakeFrom(w.Key[tableAt+1:])
			deleted = append(deleted, key.Id)
		}
	}
	return func(t *talk) {
		maps.DeleteFunc(t.later.waiting, func(name scheduled, item *pb.ScheduledItem) bool {
			return item.Refused && dueOf(item) <= turn.Now.UnixMilli() && slices.Contains(deleted, name.id)
		})
		for i, tell := range out.Tells {
			if settle, is := tell.Call.Req.(*pb.FinishScheduledRequest); is {
				o.leaves(t, out.Tells[i-1].Call, settle.Id, turn.Now)
			}
		}
	}
}

// dueOf returns when a message has to be sent or, if it was refused, deleted.
func dueOf(item *pb.ScheduledItem) int64 {
	if item.Refused {
		return item.At + (7 * 24 * time.Hour).Milliseconds()
	}
	return item.At
}

// leaves moves a message that is being sent out of the waiting ones.
func (o *oracle) leaves(t *talk, c entity.Call, id uint64, now time.Time) {
	what, name := c.Req.(*pb.SendRequest), scheduled{c.Caller.User, id}
	item := t.later.waiting[name]
	answers := what.Reply == nil || proto.Equal(item.GetReply(), what.Reply) // The message that it replies to may have been deleted.
	if item == nil || item.Refused || item.At > now.UnixMilli() || !proto.Equal(item.Content, what.Content) || !answers {
		o.w.fail("%s: a message that %s has not scheduled, or not for this time, is being sent: %v", t.ref, c.Caller.User, what)
		return
	}
	delete(t.later.waiting, name)
	t.later.leaving = append(t.later.leaving, leaving{author: name.author, what: what, item: item})
}

// settled returns a message that was refused to its author's list.
func (o *oracle) settled(t *talk) {
	if len(t.later.leaving) == 0 || !t.later.leaving[0].tried {
		o.w.fail("%s: a scheduled message is settled before it was sent", t.ref)
		return
	}
	if l := t.later.leaving[0]; l.item.Refused && !l.gone {
		t.later.waiting[scheduled{l.author, l.item.Id}] = l.item
	}
	t.later.leaving = t.later.leaving[1:]
}

// dropped forgets what was scheduled for a tribe that is dissolved.
func (o *oracle) dropped(t *talk) {
	if t.dissolved == 0 || !t.forum.tribe {
		o.w.fail("%s: scheduled messages are deleted, but it is not a dissolved tribe", t.ref)
	}
	clear(t.later.waiting)
	for i := range t.later.leaving {
		t.later.leaving[i].gone = true
	}
}

// sent checks whether a scheduled message was correctly sent or refused.
func (o *oracle) sent(t *talk, c entity.Call, refused *entity.Error) {
	if refused != nil && refused.Code == entity.Overloaded {
		return // The server tries again later.
	}
	user := c.Caller.User
	i := slices.IndexFunc(t.later.leaving, func(l leaving) bool { return !l.tried && l.author == user && proto.Equal(l.what, c.Req) })
	if i < 0 {
		o.w.fail("%s: a scheduled message of %s was sent twice: %v", t.ref, user, c.Req)
		return
	}
	// The message that it replies to may have been deleted.
	replies := t.later.leaving[i].what.Reply.GetSeq() != 0
	t.later.leaving[i].tried, t.later.leaving[i].item.Refused = true, refused != nil
	may := t.mayWrite(user, c.Req.(*pb.SendRequest).Content)
	if refused != nil && refused.Code == entity.Denied && t.pair.waits != "" {
		return // The other person has not accepted a request yet.
	}
	if refused != nil && refused.Code == entity.TooLarge && len(t.awaited()) > 0 {
		return // It is one question too many.
	}
	if refused != nil && (t.forum.frozen || t.forum.under != nil) {
		return // A tribe may have denied it.
	}
	if may && refused != nil && !replies || !may && refused == nil {
		o.w.fail("%s: scheduled message of %s: sent = %v (%v), but may send = %v", t.ref, user, refused == nil, refused, may)
	}
}

// keeping learns from an event how long messages are kept, and checks that none expires too
// early. It runs before everything else that learns from the event.
func (o *oracle) keeping(t *talk, e *entity.Event, body proto.Message) {
	switch b := body.(type) {
	case *pb.AutoDeleteChanged:
		t.later.kept = b.Seconds
	case *pb.MessageSent:
		t.later.ends[e.Seq] = ending{e.At, e.At, int64(t.later.kept) * 1000, e.At}
	case *pb.MessagesExpired:
		if t.pair.clearing != nil || t.dissolved != 0 && (t.forum.tribe || t.forum.post != 0) {
			return
		}
		life := entity.MessageTTL.Of(o.w.core.Policy(t.ref.Tenant)).Milliseconds() // The tenant deletes them then, within an hour.
		due := func(end int64) bool { return end != 0 && end <= e.At+o.w.slack() }
		for seq := range t.said {
			end := t.later.ends[seq]
			if end.sent > e.At && o.w.earlier != 0 { // The node may have noticed that before the oracle.
				end.past = min(end.past, end.least, o.w.earlier)
			}
			if seq >= b.From && seq <= b.Through && !due(end.at(e.At)) && !due(end.after(e.At, life)) {
				o.w.fail("%s: message %d has expired too early, at %d; its time is %d (0: none)", t.ref, seq, e.At, end.at(e.At))
			}
		}
	}
}

// wrongScheduled describes the error in a list of a user's scheduled messages, or returns "".
func (o *oracle) wrongScheduled(c *entity.Call, resp *pb.ScheduledResponse) string {
	t, listed := o.talk(c.To), 0
	after := c.Req.(*pb.ScheduledRequest).After
	for _, item := range resp.Messages {
		if want := t.later.waiting[scheduled{c.Caller.User, item.Id}]; item.Id <= after || !proto.Equal(item, want) {
			return fmt.Sprintf("scheduled message %d is wrong, want %v", item.Id, want)
		}
		listed++
	}
	for name := range t.later.waiting {
		if name.author == c.Caller.User && name.id > after {
			listed--
		}
	}
	if listed != 0 && !resp.More {
		return fmt.Sprintf("%d scheduled messages are missing", -listed)
	}
	return ""
}

// overdue describes an action that should have happened by the time now, or returns "".
func (o *oracle) overdue(now time.Time) string {
	for ref, t := range o.conversations {
		for name, item := range t.later.waiting {
			if dueOf(item) <= now.UnixMilli() {
				return fmt.Sprintf("%s: message %d of %s, scheduled for %d, was not sent", ref, name.id, name.author, item.At)
			}
		}
		for _, l := range t.later.leaving {
			return fmt.Sprintf("%s: a scheduled message of %s was due, but is not in the log: %v", ref, l.author, l.what)
		}
		for seq, end := range t.later.ends {
			if at := end.at(now.UnixMilli()); t.said[seq] != nil && at != 0 && at <= now.UnixMilli() && !t.later.behind(seq, now.UnixMilli(), o.w.lags) {
				return fmt.Sprintf("%s: message %d should have expired at %d, but still exists", ref, seq, end.at(now.UnixMilli()))
			}
		}
	}
	return ""
}

// word matches the mark that the driver adds to each text, so that it can be found in any row.
var word = regexp.MustCompile(`word\d+\n`)

// words returns the texts that somebody may still read or that are scheduled.
func (o *oracle) words() map[string]bool {
	if o.readableAt == o.w.check.group && o.readable != nil {
		return o.readable
	}
	all := map[string]bool{}
	note := func(c *pb.Content) {
		for _, text := range word.FindAllString(c.GetText().GetText()+c.GetCustom().GetData()+c.GetImage().GetCaption()+c.GetPost().GetText().GetText(), -1) {
			all[text] = true
		}
	}
	for _, t := range o.conversations {
		for _, said := range t.said {
			note(said.content)
		}
		for _, q := range t.questions {
			if !q.ended || t.stands(q.answer) {
				note(pb.TextContent(q.text))
			}
		}
		for _, item := range t.later.waiting {
			note(item.Content)
		}
		for _, l := range t.later.leaving {
			note(l.what.Content)
		}
	}
	o.readable, o.readableAt = all, o.w.check.group
	return all
}

// gone returns a text in m that nobody may read any more, or "".
func (o *oracle) gone(m proto.Message) string {
	raw, err := proto.Marshal(m)
	if err != nil {
		return err.Error()
	}
	for _, text := range word.FindAllString(string(raw), -1) {
		if !o.words()[text] {
			return text
		}
	}
	return ""
}

// regret usually makes a call that changes or cancels a scheduled message refer to an existing
// one, with its author as the caller.
func (d *driver) regret(method string, caller *entity.Caller) {
	d.item = 0
	if method != "Timers.ChangeScheduled" && method != "Timers.CancelScheduled" || d.one(8) {
		return
	}
	talks := slices.DeleteFunc(d.talks(), func(t *talk) bool { return len(t.later.waiting) == 0 })
	if len(talks) == 0 {
		return
	}
	d.talk = talks[d.w.rng.IntN(len(talks))]
	names := slices.SortedFunc(maps.Keys(d.talk.later.waiting), func(a, b scheduled) int {
		return cmp.Or(cmp.Compare(a.author, b.author), cmp.Compare(a.id, b.id))
	})
	name := names[d.w.rng.IntN(len(names))]
	d.item = name.id
	caller.Tenant, caller.User = d.talk.ref.Tenant, name.author
	caller.Number = entity.UserNumber(caller.Tenant, caller.User)
}

// rest waits until there is nothing left to do, lets a few seconds pass, and checks everything
// that should have happened.
func (d *driver) rest() {
	w := d.w
	w.settle()
	now := w.core.Now()
	for range 3 {
		w.sweep()
		w.settle()
		w.pass(time.Second)
	}
	if slices.ContainsFunc(w.check.durable.keys, func(key string) bool { return isDue(key, now) }) {
		w.sweep() // A Step of the last tick may have set it, with a time in the past.
		w.settle()
	}
	if w.failure != nil {
		return
	}
	if problem := cmp.Or(w.check.oracle.overdue(now), w.check.oracle.outlived()); problem != "" {
		w.fail("at rest: %s", problem)
	}
	d.compareIndex(now)
	d.findGone(now)
}

// lastRest is like rest, but first corrects the clock and waits until nothing is scheduled any
// more.
func (d *driver) lastRest() {
	w := d.w
	w.settle()
	w.now = w.real
	w.accept()
	w.pass(20 * time.Minute) // The driver schedules nothing later than that.
	d.rest()
}

// dueAt and dueRefAt are positions in the key of a row of the timer index. The time follows
// the shard, the tenant, the kind and the table; the timer's key follows the time.
const (
	dueAt    = kindAt + 2
	dueRefAt = dueAt + 8
)

var (
	timerTable = byte(proto.GetExtension((&pb.Timer{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)
	dueTable   = byte(proto.GetExtension((&pb.TimerIndex{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)
)

// isDue reports whether a key is that of a timer in the index which is due at a time.
func isDue(key string, now time.Time) bool {
	if key[kindAt] != 0 || key[kindAt+1] != dueTable {
		return false
	}
	at, _ := entity.Key(key[dueAt:]).TakeU64()
	return int64(at) <= now.UnixMilli()
}

// compareIndex checks that the index contains every timer and nothing else, and that no timer
// is overdue.
func (d *driver) compareIndex(now time.Time) {
	timers, found := map[string]bool{}, map[string]bool{}
	for _, key := range d.w.check.durable.keys {
		switch {
		case key[kindAt] == 0 && key[kindAt+1] == dueTable:
			at, _ := entity.Key(key[dueAt:]).TakeU64()
			found[key[:2]+key[dueRefAt:]+fmt.Sprint(at)] = true
			if isDue(key, now) {
				d.w.fail("at rest: a timer that was due at %d has not fired: %q", at, key[dueRefAt:])
			}
		case key[kindAt] != 0 && len(key) > tableAt && key[tableAt] == timerTable:
			row := &pb.Timer{}
			if err := proto.Unmarshal(d.w.check.durable.rows[key], row); err != nil {
				d.w.fail("a timer cannot be read: %w", err)
			}
			timers[key[:tableAt]+key[tableAt+1:]+fmt.Sprint(row.At)] = true
		}
	}
	for _, pair := range []struct {
		have, want map[string]bool
		what       string
	}{{found, timers, "a timer is missing in the index"}, {timers, found, "the index contains a timer that does not exist"}} {
		for key := range pair.want {
			if !pair.have[key] {
				d.w.fail("at rest: %s: %q", pair.what, key)
			}
		}
	}
}

// findGone searches every row for texts that nobody may read any more. All timers up to now have run.
func (d *driver) findGone(now time.Time) {
	readable := d.w.check.oracle.words()
	durable := d.w.check.durable
	for _, key := range durable.keys {
		table, _ := d.w.reg.TableOf([]byte(key))
		if table == "CaseCopy" { // A case keeps what was reported.
			continue
		}
		if table == "AdminLogRow" {
			row := &pb.AdminLogRow{}
			_ = row.UnmarshalVT(durable.rows[key]) // A row that is invalid fails another check.
			if problem := d.w.check.oracle.talk(entity.RefOfKey([]byte(key))).wrongLog(now, row.Act); problem != "" {
				d.w.fail("at rest: %s", problem)
			}
			continue
		}
		for _, text := range word.FindAll(durable.rows[key], -1) {
			if !readable[string(text)] {
				d.w.fail("at rest: row %x contains %q, which nobody may read any more", key, text)
				return
			}
		}
	}
}
