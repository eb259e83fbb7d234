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

// A timersModel is the oracle's state of a conversation's scheduled and expiring messages.
type timersModel struct {
	waiting map[scheduledKey]*pb.ScheduledItem
	due     []dueMessage // messages that are due, but not yet settled; the oldest first

	ttl      uint32            // how long new messages are kept, in seconds; 0: for ever
	expiries map[uint64]expiry // when messages expire, by seq

	minSenderRole pb.Role // who may send messages
}

// expiry holds the time at which a message was sent, an upper bound for that time if the clock
// was set back since, and how long the conversation keeps the message (0: for ever). All are in
// milliseconds.
type expiry struct {
	sent, past, ttl int64
	least           int64 // the time to which the clock was set back, which may be hours before past
}

// at returns when the message expires, according to what is known at the time now; 0: never.
func (e expiry) at(now int64) int64 { return e.after(now, e.ttl) }

// after returns when the message is older than life.
func (e expiry) after(now, life int64) int64 {
	switch {
	case life <= 0:
		return 0
	case e.sent > now:
		return min(e.past, now) + life
	}
	return e.sent + life
}

// setBack records that all messages so far were sent by now, after the clock was set back to a time.
func (l *timersModel) setBack(to, now int64) {
	for seq, e := range l.expiries {
		l.expiries[seq] = expiry{e.sent, min(e.past, now), e.ttl, min(e.least, to)}
	}
}

// mayBeLate reports whether a message may stay longer. Messages expire in order, so it has to wait for an
// earlier one that expires later, because the clock was set back between them. And it may be younger than
// it seems, if the time was behind.
func (l *timersModel) mayBeLate(seq uint64, now int64, lags map[[2]int64]int64) bool {
	for before, e := range l.expiries {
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

// scheduledKey identifies a scheduled message.
type scheduledKey struct {
	author string
	id     uint64
}

// A dueMessage is a scheduled message that is being sent.
type dueMessage struct {
	author string
	what   *pb.SendRequest
	item   *pb.ScheduledItem
	tried  bool
	gone   bool // its tribe was dissolved meanwhile
}

func newTimersModel() timersModel {
	return timersModel{waiting: map[scheduledKey]*pb.ScheduledItem{}, expiries: map[uint64]expiry{}}
}

// observeTimers returns a function that learns from a Step about scheduled actions. It runs before
// those for the events.
func (o *oracle) observeTimers(b *host.Activation, j *host.Job, env entity.Env, out *entity.Outcome) func() {
	ref := b.Ref()
	if wrong := o.w.checkTime(env.Now); wrong != "" {
		o.w.fail("%s on %s: %s", jobName(j), ref, wrong)
	}
	for _, l := range env.Lags {
		during := [2]int64{l.From, l.Through}
		o.w.lags[during] = max(o.w.lags[during], l.By)
	}
	speaks, changed := minSenderRole(ref, out.Writes)
	var learn func(*conversationModel)
	switch {
	case ref.Kind != pb.Kind_CONVERSATION:
	case j.Call() != nil && out.Err == nil && !out.Repeat:
		learn = func(t *conversationModel) { t.timers.recordCall(j.Call(), out.Reply, env.Now) }
	case j.Due() != nil && j.DeadLetterReason() == "":
		learn = o.observeFiredTimer(j.Due(), env, out)
	case j.IsTell() && j.Tell().From == ref && j.Tell().Call.Method.Name == "Messages.Send" && !out.Duplicate:
		learn = func(t *conversationModel) { o.checkScheduledSend(t, j.Tell().Call, out.Err) }
	case j.IsTell() && j.Tell().Call.Method.Name == "Timers.FinishScheduled" && !out.Duplicate:
		learn = o.recordSettled
	case j.IsTell() && j.Tell().Call.Method.Name == "Timers.DropScheduled" && !out.Duplicate:
		learn = o.dropScheduled
	}
	if learn == nil && !changed {
		return func() {}
	}
	return func() {
		t := o.conversation(ref)
		if learn != nil {
			learn(t)
		}
		if changed {
			t.timers.minSenderRole = speaks
		}
	}
}

var conversationTable = byte(proto.GetExtension((&pb.Conversation{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number)

// minSenderRole returns which role may send messages, if a Step has changed that.
func minSenderRole(ref entity.Ref, writes []entity.Write) (least pb.Role, changed bool) {
	for _, w := range writes {
		row := &pb.Conversation{}
		if ref.Kind == pb.Kind_CONVERSATION && w.Val != nil && w.Key[kindAt] == byte(ref.Kind) && w.Key[tableAt] == conversationTable &&
			proto.Unmarshal(w.Val, row) == nil {
			least, changed = row.GetPermissions().GetSend(), true
		}
	}
	return least, changed
}

// recordCall learns from a successful call.
func (l *timersModel) recordCall(c *entity.Call, reply proto.Message, now time.Time) {
	author := c.Caller.User
	switch req := c.Req.(type) {
	case *pb.ScheduleRequest:
		id := reply.(*pb.ScheduleResponse).Id
		l.waiting[scheduledKey{author, id}] = &pb.ScheduledItem{Id: id, Content: req.Content, Reply: req.Reply, At: req.At}
	case *pb.ChangeScheduledRequest:
		item := l.waiting[scheduledKey{author, req.Id}]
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
		delete(l.waiting, scheduledKey{author, req.Id})
	}
}

// observeFiredTimer checks the time at which a timer fires, and follows scheduled messages that are due.
func (o *oracle) observeFiredTimer(d *entity.DueTimer, env entity.Env, out *entity.Outcome) func(*conversationModel) {
	switch {
	case !out.Duplicate && out.Err == nil && d.At > env.Now.UnixMilli() && !o.w.setBack:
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
	return func(t *conversationModel) {
		maps.DeleteFunc(t.timers.waiting, func(name scheduledKey, item *pb.ScheduledItem) bool {
			return item.Refused && dueOf(item) <= env.Now.UnixMilli() && slices.Contains(deleted, name.id)
		})
		for i, tell := range out.Tells {
			if settle, is := tell.Call.Req.(*pb.FinishScheduledRequest); is {
				o.recordDue(t, out.Tells[i-1].Call, settle.Id, env.Now)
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

// recordDue moves a message that is being sent out of the waiting ones.
func (o *oracle) recordDue(t *conversationModel, c entity.Call, id uint64, now time.Time) {
	what, name := c.Req.(*pb.SendRequest), scheduledKey{c.Caller.User, id}
	item := t.timers.waiting[name]
	answers := what.Reply == nil || proto.Equal(item.GetReply(), what.Reply) // The message that it replies to may have been deleted.
	if item == nil || item.Refused || item.At > now.UnixMilli() || !proto.Equal(item.Content, what.Content) || !answers {
		o.w.fail("%s: a message that %s has not scheduled, or not for this time, is being sent: %v", t.ref, c.Caller.User, what)
		return
	}
	delete(t.timers.waiting, name)
	t.timers.due = append(t.timers.due, dueMessage{author: name.author, what: what, item: item})
}

// recordSettled returns a message that was refused to its author's list.
func (o *oracle) recordSettled(t *conversationModel) {
	if len(t.timers.due) == 0 || !t.timers.due[0].tried {
		o.w.fail("%s: a scheduled message is settled before it was sent", t.ref)
		return
	}
	if l := t.timers.due[0]; l.item.Refused && !l.gone {
		t.timers.waiting[scheduledKey{l.author, l.item.Id}] = l.item
	}
	t.timers.due = t.timers.due[1:]
}

// dropScheduled forgets what was scheduled for a tribe that is dissolved.
func (o *oracle) dropScheduled(t *conversationModel) {
	if t.dissolved == 0 || !t.posts.tribe {
		o.w.fail("%s: scheduled messages are deleted, but it is not a dissolved tribe", t.ref)
	}
	clear(t.timers.waiting)
	for i := range t.timers.due {
		t.timers.due[i].gone = true
	}
}

// checkScheduledSend checks whether a scheduled message was correctly sent or refused.
func (o *oracle) checkScheduledSend(t *conversationModel, c entity.Call, refused *entity.Error) {
	if refused != nil && refused.Code == entity.Overloaded {
		return // The server tries again later.
	}
	user := c.Caller.User
	i := slices.IndexFunc(t.timers.due, func(l dueMessage) bool { return !l.tried && l.author == user && proto.Equal(l.what, c.Req) })
	if i < 0 {
		o.w.fail("%s: a scheduled message of %s was sent twice: %v", t.ref, user, c.Req)
		return
	}
	// The message that it replies to may have been deleted.
	replies := t.timers.due[i].what.Reply.GetSeq() != 0
	t.timers.due[i].tried, t.timers.due[i].item.Refused = true, refused != nil
	may := t.mayWrite(user, c.Req.(*pb.SendRequest).Content)
	if refused != nil && refused.Code == entity.Denied && t.direct.waits != "" {
		return // The other person has not accepted a request yet.
	}
	if refused != nil && refused.Code == entity.TooLarge && len(t.openQuestions()) > 0 {
		return // It is one question too many.
	}
	if refused != nil && (t.posts.frozen || t.posts.parent != nil) {
		return // A tribe may have denied it.
	}
	if may && refused != nil && !replies || !may && refused == nil {
		o.w.fail("%s: scheduled message of %s: sent = %v (%v), but may send = %v", t.ref, user, refused == nil, refused, may)
	}
}

// recordRetention learns from an event how long messages are kept, and checks that none expires too
// early. It runs before everything else that learns from the event.
func (o *oracle) recordRetention(t *conversationModel, e *entity.Event, body proto.Message) {
	switch b := body.(type) {
	case *pb.AutoDeleteChanged:
		t.timers.ttl = b.Seconds
	case *pb.MessageSent:
		t.timers.expiries[e.Seq] = expiry{e.At, e.At, int64(t.timers.ttl) * 1000, e.At}
	case *pb.MessagesExpired:
		if t.direct.clearing != nil || t.dissolved != 0 && (t.posts.tribe || t.posts.post != 0) {
			return
		}
		life := entity.MessageTTL.Of(o.w.core.Policy(t.ref.Tenant)).Milliseconds() // The tenant deletes them then, within an hour.
		due := func(end int64) bool { return end != 0 && end <= e.At+o.w.slack() }
		for seq := range t.messages {
			end := t.timers.expiries[seq]
			if end.sent > e.At && o.w.earlier != 0 { // The node may have noticed that before the oracle.
				end.past = min(end.past, end.least, o.w.earlier)
			}
			if seq >= b.From && seq <= b.Through && !due(end.at(e.At)) && !due(end.after(e.At, life)) {
				o.w.fail("%s: message %d has expired too early, at %d; its time is %d (0: none)", t.ref, seq, e.At, end.at(e.At))
			}
		}
	}
}

// checkScheduled describes the error in a list of a user's scheduled messages, or returns "".
func (o *oracle) checkScheduled(c *entity.Call, resp *pb.ScheduledResponse) string {
	t, listed := o.conversation(c.To), 0
	after := c.Req.(*pb.ScheduledRequest).After
	for _, item := range resp.Messages {
		if want := t.timers.waiting[scheduledKey{c.Caller.User, item.Id}]; item.Id <= after || !proto.Equal(item, want) {
			return fmt.Sprintf("scheduled message %d is wrong, want %v", item.Id, want)
		}
		listed++
	}
	for name := range t.timers.waiting {
		if name.author == c.Caller.User && name.id > after {
			listed--
		}
	}
	if listed != 0 && !resp.More {
		return fmt.Sprintf("%d scheduled messages are missing", -listed)
	}
	return ""
}

// checkOverdue describes an action that should have happened by the time now, or returns "".
func (o *oracle) checkOverdue(now time.Time) string {
	for ref, t := range o.conversations {
		for name, item := range t.timers.waiting {
			if dueOf(item) <= now.UnixMilli() {
				return fmt.Sprintf("%s: message %d of %s, scheduled for %d, was not sent", ref, name.id, name.author, item.At)
			}
		}
		for _, l := range t.timers.due {
			return fmt.Sprintf("%s: a scheduled message of %s was due, but is not in the log: %v", ref, l.author, l.what)
		}
		for seq, end := range t.timers.expiries {
			if at := end.at(now.UnixMilli()); t.messages[seq] != nil && at != 0 && at <= now.UnixMilli() && !t.timers.mayBeLate(seq, now.UnixMilli(), o.w.lags) {
				return fmt.Sprintf("%s: message %d should have expired at %d, but still exists", ref, seq, end.at(now.UnixMilli()))
			}
		}
	}
	return ""
}

// markerPattern matches the mark that the driver adds to each text, so that it can be found in any row.
var markerPattern = regexp.MustCompile(`word\d+\n`)

// readableMarkers returns the texts that somebody may still read or that are scheduled.
func (o *oracle) readableMarkers() map[string]bool {
	if o.readableAt == o.w.check.commits && o.readable != nil {
		return o.readable
	}
	all := map[string]bool{}
	note := func(c *pb.Content) {
		for _, text := range markerPattern.FindAllString(c.GetText().GetText()+c.GetCustom().GetData()+c.GetImage().GetCaption()+c.GetPost().GetText().GetText(), -1) {
			all[text] = true
		}
	}
	for _, t := range o.conversations {
		for _, said := range t.messages {
			note(said.content)
		}
		for _, q := range t.questions {
			if !q.ended || t.exists(q.answer) {
				note(pb.TextContent(q.text))
			}
		}
		for _, item := range t.timers.waiting {
			note(item.Content)
		}
		for _, l := range t.timers.due {
			note(l.what.Content)
		}
	}
	o.readable, o.readableAt = all, o.w.check.commits
	return all
}

// findDeletedMarker returns a text in m that nobody may read any more, or "".
func (o *oracle) findDeletedMarker(m proto.Message) string {
	raw, err := proto.Marshal(m)
	if err != nil {
		return err.Error()
	}
	for _, text := range markerPattern.FindAllString(string(raw), -1) {
		if !o.readableMarkers()[text] {
			return text
		}
	}
	return ""
}

// targetScheduledMessage usually makes a call that changes or cancels a scheduled message refer to an existing
// one, with its author as the caller.
func (d *driver) targetScheduledMessage(method string, caller *entity.Caller) {
	d.item = 0
	if method != "Timers.ChangeScheduled" && method != "Timers.CancelScheduled" || d.oneIn(8) {
		return
	}
	convs := slices.DeleteFunc(d.conversations(), func(t *conversationModel) bool { return len(t.timers.waiting) == 0 })
	if len(convs) == 0 {
		return
	}
	d.conv = convs[d.w.rng.IntN(len(convs))]
	names := slices.SortedFunc(maps.Keys(d.conv.timers.waiting), func(a, b scheduledKey) int {
		return cmp.Or(cmp.Compare(a.author, b.author), cmp.Compare(a.id, b.id))
	})
	name := names[d.w.rng.IntN(len(names))]
	d.item = name.id
	caller.Tenant, caller.User = d.conv.ref.Tenant, name.author
	caller.Number = entity.UserNumber(caller.Tenant, caller.User)
}

// settleAndCheck waits until there is nothing left to do, lets a few seconds pass, and checks everything
// that should have happened.
func (d *driver) settleAndCheck() {
	w := d.w
	w.settle()
	now := w.core.Now()
	for range 3 {
		w.sweep()
		w.settle()
		w.advance(time.Second)
	}
	if slices.ContainsFunc(w.check.durable.keys, func(key string) bool { return isDue(key, now) }) {
		w.sweep() // A Step of the last tick may have set it, with a time in the past.
		w.settle()
	}
	if w.failure != nil {
		return
	}
	if problem := cmp.Or(w.check.oracle.checkOverdue(now), w.check.oracle.checkOrphanedCopies()); problem != "" {
		w.fail("at rest: %s", problem)
	}
	d.compareTimerIndex(now)
	d.findDeletedText(now)
}

// finalSettleAndCheck is like settleAndCheck, but first corrects the clock and waits until nothing is scheduled any
// more.
func (d *driver) finalSettleAndCheck() {
	w := d.w
	w.settle()
	w.now = w.real
	w.acceptClock()
	w.advance(20 * time.Minute) // The driver schedules nothing later than that.
	d.settleAndCheck()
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

// compareTimerIndex checks that the index contains every timer and nothing else, and that no timer
// is overdue.
func (d *driver) compareTimerIndex(now time.Time) {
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

// findDeletedText searches every row for texts that nobody may read any more. All timers up to now have run.
func (d *driver) findDeletedText(now time.Time) {
	readable := d.w.check.oracle.readableMarkers()
	durable := d.w.check.durable
	for _, key := range durable.keys {
		table, _ := d.w.reg.TableOf([]byte(key))
		if table == "CaseCopy" { // A case keeps what was reported.
			continue
		}
		if table == "AdminLogRow" {
			row := &pb.AdminLogRow{}
			_ = row.UnmarshalVT(durable.rows[key]) // A row that is invalid fails another check.
			if problem := d.w.check.oracle.conversation(entity.RefOfKey([]byte(key))).checkAdminLog(now, row.Act); problem != "" {
				d.w.fail("at rest: %s", problem)
			}
			continue
		}
		for _, text := range markerPattern.FindAll(durable.rows[key], -1) {
			if !readable[string(text)] {
				d.w.fail("at rest: row %x contains %q, which nobody may read any more", key, text)
				return
			}
		}
	}
}
