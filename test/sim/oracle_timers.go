package sim

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// The oracle tracks scheduled messages and message TTLs through durable calls. Whenever the driver waits
// for quiescence, every action that was due must have happened exactly once, and no row may contain
// deleted text.

// A timersModel is the oracle's state of a conversation's scheduled and expiring messages.
type timersModel struct {
	waiting map[scheduledKey]*pb.ScheduledItem
	due     []dueMessage // messages being sent, oldest first

	ttl      uint32            // TTL of new messages in seconds; zero means no expiry
	expiries map[uint64]expiry // when messages expire, by seq

	minSenderRole pb.Role // lowest rank that may send messages
	slowMode      bool    // slow mode has been on, and may have postponed scheduled messages
}

// expiry determines when a message expires. sent is its timestamp, past is an upper bound on the send time
// after the clock has moved back, and ttl is its lifetime, or zero for no expiry. All fields are in
// milliseconds.
type expiry struct {
	sent, past, ttl int64
	least           int64 // earliest time that the clock was set back to; may be hours before past
}

// at returns the message's expiry time as known at time now, or 0 if it never expires.
func (e expiry) at(now int64) int64 { return e.after(now, e.ttl) }

// after returns the time at which the message reaches the given age.
func (e expiry) after(now, life int64) int64 {
	switch {
	case life <= 0:
		return 0
	case e.sent > now:
		return min(e.past, now) + life
	}
	return e.sent + life
}

// setBack caps the send time of all existing messages at now, after the clock has moved back to the given
// time.
func (l *timersModel) setBack(to, now int64) {
	for seq, e := range l.expiries {
		l.expiries[seq] = expiry{e.sent, min(e.past, now), e.ttl, min(e.least, to)}
	}
}

// mayBeLate reports whether a message may outlive its TTL. Messages expire in order, so after a backward
// clock jump, an earlier message can delay this one. A message sent while the clock was behind is also
// younger than its timestamp suggests.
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
	gone   bool // the conversation has since been deleted
}

func newTimersModel() timersModel {
	return timersModel{waiting: map[scheduledKey]*pb.ScheduledItem{}, expiries: map[uint64]expiry{}}
}

// observeTimers returns a function that records a Step's effect on scheduled actions. It must run before
// the Step's events are recorded.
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
		postponed := o.postpones(out.Writes)
		learn = func(t *conversationModel) { o.recordSettled(t, postponed) }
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
			least = row.GetPermissions().GetSend()
			changed = true
		}
	}
	return least, changed
}

// recordCall applies a successful call to the scheduled messages.
func (l *timersModel) recordCall(c *entity.Call, reply proto.Message, now time.Time) {
	author := c.Caller.User
	switch req := c.Req.(type) {
	case *pb.ScheduleRequest:
		id := reply.(*pb.ScheduleResponse).Id
		l.waiting[scheduledKey{author, id}] = &pb.ScheduledItem{Id: id, Content: req.Content, Reply: req.Reply, At: req.At, Silent: req.Silent}
	case *pb.ChangeScheduledRequest:
		item := l.waiting[scheduledKey{author, req.Id}]
		item.Refused = false
		if req.Content != nil {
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

// observeFiredTimer checks that a timer did not fire early, and returns a function that records any
// scheduled messages that became due.
func (o *oracle) observeFiredTimer(d *entity.DueTimer, env entity.Env, out *entity.Outcome) func(*conversationModel) {
	switch {
	case !out.Duplicate && out.Err == nil && d.At > env.Now.UnixMilli() && !o.w.setBack:
		o.w.fail("a timer of %s on %s has fired too early; its time is %d", d.Method(), d.Ref, d.At)
	case out.Err != nil && out.Err.Code != entity.Overloaded: // An overloaded timer is retried.
		o.w.fail("a timer of %s on %s failed: %s", d.Method(), d.Ref, out.Err.Msg)
	}
	if d.Method() != "Timers.SendScheduled" || out.Err != nil {
		return nil
	}
	return func(t *conversationModel) {
		for i, tell := range out.Tells {
			if settle, is := tell.Call.Req.(*pb.FinishScheduledRequest); is {
				o.recordDue(t, out.Tells[i-1].Call, settle.Id, env.Now)
			}
		}
	}
}

// recordDue validates a scheduled message and moves it from waiting to due.
func (o *oracle) recordDue(t *conversationModel, c entity.Call, id uint64, now time.Time) {
	what := c.Req.(*pb.SendRequest)
	name := scheduledKey{c.Caller.User, id}
	item := t.timers.waiting[name]
	answers := what.Reply == nil || proto.Equal(item.GetReply(), what.Reply) // The message that it replies to may have been deleted.
	if item == nil || item.Refused || item.At > now.UnixMilli() || !proto.Equal(item.Content, what.Content) || item.Silent != what.Silent || !answers {
		o.w.fail("%s: a message that %s has not scheduled, or not for this time, is being sent: %v", t.ref, c.Caller.User, what)
		return
	}
	delete(t.timers.waiting, name)
	t.timers.due = append(t.timers.due, dueMessage{author: name.author, what: what, item: item})
}

// postpones reports whether a Step queued a scheduled message again.
func (o *oracle) postpones(writes []entity.Write) bool {
	return slices.ContainsFunc(writes, func(w entity.Write) bool {
		table, _ := o.w.reg.TableOf(w.Key)
		return table == "ScheduledOrder"
	})
}

// recordSettled completes the oldest due message. A rejected message returns to its author's list.
func (o *oracle) recordSettled(t *conversationModel, postponed bool) {
	if len(t.timers.due) == 0 || !t.timers.due[0].tried {
		o.w.fail("%s: a scheduled message is settled before it was sent", t.ref)
		return
	}
	if l := t.timers.due[0]; l.item.Refused && !l.gone {
		l.item.Refused = !postponed || !t.timers.slowMode
		t.timers.waiting[scheduledKey{l.author, l.item.Id}] = l.item
	}
	t.timers.due = t.timers.due[1:]
}

// dropScheduled discards the scheduled messages of a deleted conversation.
func (o *oracle) dropScheduled(t *conversationModel) {
	if !t.isDeleted() {
		o.w.fail("%s: scheduled messages are deleted, but the conversation is not", t.ref)
	}
	clear(t.timers.waiting)
	for i := range t.timers.due {
		t.timers.due[i].gone = true
	}
}

// checkScheduledSend checks that a scheduled message was sent only if its author may send it, and rejected
// only for a valid reason.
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
	t.timers.due[i].tried = true
	t.timers.due[i].item.Refused = refused != nil
	may := t.mayWrite(user, c.Req.(*pb.SendRequest).Content)
	if refused != nil && refused.Code == entity.Denied && t.direct.waits != "" {
		return // The other user has not accepted the request yet.
	}
	if refused != nil && refused.Code == entity.TooLarge && len(t.openQuestions()) > 0 {
		return // The assistant has too many open questions.
	}
	if refused != nil && refused.Reason == "slow_mode_wait" && t.timers.slowMode {
		return
	}
	if parts := t.timers.due[i].what.Content.GetText().GetEntities(); refused != nil && len(parts) > 0 && parts[0].Type == "mention_all" {
		return // The oracle does not track who may mention all members.
	}
	if refused != nil && (t.posts.frozen || t.posts.parent != nil) {
		return // The tribe may have rejected the message.
	}
	if may && refused != nil && !replies || !may && refused == nil {
		o.w.fail("%s: scheduled message of %s: sent = %v (%v), but may send = %v", t.ref, user, refused == nil, refused, may)
	}
}

// recordRetention records message TTLs and checks that no message expires early. It must run before the
// event is applied to the rest of the model.
func (o *oracle) recordRetention(t *conversationModel, e *entity.Event, body proto.Message) {
	switch b := body.(type) {
	case *pb.AutoDeleteChanged:
		t.timers.ttl = b.Seconds
	case *pb.MessageSent:
		ttl := t.timers.ttl
		if t.posts.post != 0 { // A thread uses the timer that its group had when it was asked.
			ttl = b.AutoDeleteSeconds
		}
		t.timers.expiries[e.Seq] = expiry{e.At, e.At, int64(ttl) * 1000, e.At}
	case *pb.MessagesExpired:
		if t.direct.clearing != nil || b.MetadataOnly && o.ciphertextMayExpire() {
			return
		}
		life := entity.MessageTTL.Of(o.w.core.Policy(t.ref.Tenant)).Milliseconds() // The tenant-wide TTL, which is enforced within an hour.
		due := func(end int64) bool { return end != 0 && end <= e.At+o.w.slack() }
		for seq := range t.messages {
			end := t.timers.expiries[seq]
			if end.sent > e.At && o.w.earlier != 0 { // The node may have detected the clock jump before the oracle.
				end.past = min(end.past, end.least, o.w.earlier)
			}
			if seq >= b.From && seq <= b.Through && !due(end.at(e.At)) && !due(end.after(e.At, life)) && !t.isPurgeable(seq) {
				o.w.fail("%s: message %d has expired too early, at %d; its time is %d (0: none)", t.ref, seq, e.At, end.at(e.At))
			}
		}
	}
}

// checkScheduled validates a user's list of scheduled messages. It returns a failure message or "".
func (o *oracle) checkScheduled(c *entity.Call, resp *pb.ScheduledResponse) string {
	t := o.conversation(c.To)
	listed := 0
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
			if !item.Refused && item.At <= now.UnixMilli() && !t.timers.slowMode {
				return fmt.Sprintf("%s: message %d of %s, scheduled for %d, was not sent", ref, name.id, name.author, item.At)
			}
		}
		for _, l := range t.timers.due {
			return fmt.Sprintf("%s: a scheduled message of %s was due, but is not in the log: %v", ref, l.author, l.what)
		}
		for seq, end := range t.timers.expiries {
			if at := end.at(now.UnixMilli()); t.messages[seq] != nil && at != 0 && at <= now.UnixMilli() &&
				!t.timers.mayBeLate(seq, now.UnixMilli(), o.w.lags) {
				return fmt.Sprintf("%s: message %d should have expired at %d, but still exists", ref, seq, end.at(now.UnixMilli()))
			}
		}
	}
	return ""
}

// markerPattern matches the unique marker that the driver adds to each text, so that the text can be found
// in any row.
var markerPattern = regexp.MustCompile(`word\d+\n`)

// readableMarkers returns the markers of all messages that are still readable or scheduled.
func (o *oracle) readableMarkers() map[string]bool {
	if o.readableAt == o.w.check.commits && o.readable != nil {
		return o.readable
	}
	all := map[string]bool{}
	note := func(c *pb.Content) {
		for _, text := range markerPattern.FindAllString(
			c.GetText().GetText()+c.GetCustom().GetData()+c.GetImage().GetCaption()+c.GetPost().GetText().GetText(),
			-1,
		) {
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
	o.readable = all
	o.readableAt = o.w.check.commits
	return all
}

// findDeletedMarker returns a marker in m that belongs to deleted text, or "".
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

// targetScheduledMessage usually points a change or cancel call at an existing scheduled message, and
// makes its author the caller.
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
	caller.Tenant = d.conv.ref.Tenant
	caller.User = name.author
	caller.Number = entity.UserNumber(caller.Tenant, caller.User)
}

// settleAndCheck runs to quiescence, advances time by a few seconds, and checks that no action is overdue.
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
		w.sweep() // A Step in the last tick may have set a timer in the past.
		w.settle()
	}
	if w.failure != nil {
		return
	}
	if problem := cmp.Or(w.check.oracle.checkOverdue(now), w.check.oracle.checkOrphanedCopies()); problem != "" {
		w.fail("at quiescence: %s", problem)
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

// isDue reports whether key is a timer index entry that is due at time now.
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
				d.w.fail("at quiescence: a timer that was due at %d has not fired: %q", at, key[dueRefAt:])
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
				d.w.fail("at quiescence: %s: %q", pair.what, key)
			}
		}
	}
}

// findDeletedText searches every row for deleted text. All timers due by now must have run.
func (d *driver) findDeletedText(now time.Time) {
	readable := d.w.check.oracle.readableMarkers()
	durable := d.w.check.durable
	for _, key := range durable.keys {
		table, _ := d.w.reg.TableOf([]byte(key))
		if table == "CaseEntry" { // A case retains reported content even after deletion.
			continue
		}
		if table == "AdminLogRow" {
			row := &pb.AdminLogRow{}
			_ = proto.Unmarshal(durable.rows[key], row) // Another check reports invalid rows.
			if problem := d.w.check.oracle.conversation(entity.RefOfKey([]byte(key))).checkAdminLog(now, row.Act); problem != "" {
				d.w.fail("at quiescence: %s", problem)
			}
			continue
		}
		for _, text := range markerPattern.FindAll(durable.rows[key], -1) {
			if !readable[string(text)] {
				d.w.fail("at quiescence: row %x contains deleted text %q", key, text)
				return
			}
		}
	}
}
