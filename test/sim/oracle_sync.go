package sim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// device is a mostly offline client that stores only the results of Sync. It must receive every visible
// event exactly once, regardless of page size and concurrent changes. At the end of a run, it must have
// each conversation's visible log from its starting position, and the correct settings, read positions and
// unread counts.
type device struct {
	owner  entity.Caller
	token  string
	paging bool // a sync is in progress
	begun  bool // at least one sync has completed
	asked  *entity.Call

	has  map[uint64]*localConversation // by conversation
	want map[uint64]localConversation  // positions that the current sync must reach
}

// A localConversation is a device's copy of one conversation.
type localConversation struct {
	base     uint64 // the copy contains only messages after this seq
	through  uint64 // last seq received
	floor    uint64 // the log's floor when the copy was created
	joins    int    // the owner's join count
	messages map[uint64]*pb.Content
	dialog   *pb.DialogItem
}

// device returns a user's device.
func (o *oracle) device(owner entity.Caller) *device {
	d := o.devices[owner]
	if d == nil {
		d = &device{owner: owner, has: map[uint64]*localConversation{}}
		o.devices[owner] = d
	}
	return d
}

// randomDeviceOwner returns a random user and device for a short connection.
func (d *driver) randomDeviceOwner() entity.Caller {
	t, ok := d.w.core.Tenant(d.pick("east", "west"))
	if !ok {
		panic("sim: a tenant is missing")
	}
	user := d.pick(userIDs...)
	return entity.UserCaller(t, user, "tablet")
}

// sync requests a page for a device, unless a request is already in progress.
func (d *driver) sync(dev *device) {
	if dev.asked != nil {
		return
	}
	req := &pb.SyncRequest{Token: dev.token, Limit: d.w.rng.Uint32N(4), Events: d.w.rng.Uint32N(10)}
	call, refused := d.w.reg.NewCall(d.w.reg.ByName("Dialogs.Sync"), dev.owner, req)
	if refused != nil {
		d.w.fail("Dialogs.Sync: %s", refused.Msg)
		return
	}
	dev.asked = call
	d.w.trace("%s/%s Dialogs.Sync %v", dev.owner.User, dev.owner.Device, req)
	d.w.check.submit(call)
}

// syncAll completes the current sync of a device and then performs another complete one.
func (d *driver) syncAll(dev *device) {
	for syncs := 0; syncs < 2 && d.w.failure == nil; {
		d.sync(dev)
		d.w.settle()
		if !dev.paging {
			syncs++
		}
	}
}

// dropPendingSyncs discards all unanswered sync requests.
func (o *oracle) dropPendingSyncs() {
	for _, dev := range o.devices {
		dev.asked = nil
	}
}

// checkSyncPage checks a page and gives it to the device that requested it.
func (o *oracle) checkSyncPage(c *entity.Call, resp *pb.SyncResponse) string {
	for _, item := range resp.Dialogs {
		if s := item.Dialog.State; s != nil {
			t := o.conversation(entity.Conversation(c.Caller.Tenant, item.Dialog.ConversationId))
			if problem := o.checkDialogState(t, c.Caller.User, s); problem != "" {
				return problem
			}
		}
	}
	dev := o.devices[c.Caller]
	if dev == nil || dev.asked != c {
		return "" // The request did not come from a simulated device.
	}
	dev.asked = nil
	o.w.trace("  %s/%s receives %v", dev.owner.User, dev.owner.Device, resp)
	if !dev.paging {
		dev.want = o.syncTargets(dev)
	}
	if resp.Reset_ {
		return "its token was rejected"
	}
	for _, item := range resp.Dialogs {
		if problem := o.applySyncedDialog(dev, item); problem != "" {
			return fmt.Sprintf("conversation %d: %s", item.Dialog.ConversationId, problem)
		}
	}
	dev.token = resp.Token
	dev.paging = resp.More
	if dev.paging {
		return ""
	}
	dev.begun = dev.token != ""
	for id, want := range dev.want {
		has := dev.has[id]
		still := o.dialogs[dev.owner.Ref()][id] == want.joins
		ref := entity.Conversation(dev.owner.Tenant, id)
		floor := o.floor(ref, dev.owner.User)
		if floor > want.through || has != nil && o.conversation(ref).allExpired(dev.owner.User, max(has.through, floor-1), want.through) {
			continue // The events were deleted during the sync, which the next sync reports.
		}
		if still && (has == nil || has.through < want.through) {
			return fmt.Sprintf("the sync has ended, but conversation %d does not reach seq %d, the end of its log at the first page: %+v",
				id, want.through, has)
		}
	}
	return ""
}

// syncTargets returns the positions that a sync starting now must reach: the last readable seq of every
// dialog.
func (o *oracle) syncTargets(dev *device) map[uint64]localConversation {
	want := map[uint64]localConversation{}
	for id, entered := range o.dialogs[dev.owner.Ref()] {
		if entered > 0 {
			through := o.lastReadable(o.conversation(entity.Conversation(dev.owner.Tenant, id)), dev.owner.User)
			want[id] = localConversation{through: through, joins: entered}
		}
	}
	return want
}

// applySyncedDialog applies one dialog of a page to a device.
func (o *oracle) applySyncedDialog(dev *device, item *pb.SyncedDialog) string {
	id := item.Dialog.ConversationId
	has := dev.has[id]
	if item.Left {
		delete(dev.has, id)
		return ""
	}
	entered := o.dialogs[dev.owner.Ref()][id]
	ref := entity.Conversation(dev.owner.Tenant, id)
	switch {
	case dev.begun && has == nil && !item.Reset_:
		return "a new dialog without a reset"
	case item.Reset_ && has != nil && has.joins == entered && !o.mayReset(ref, dev.owner):
		return "a reset without a reason"
	case has == nil || item.Reset_:
		if len(item.Events) > 0 {
			return "a reset dialog contains events"
		}
		dev.has[id] = &localConversation{
			base: item.Through, through: item.Through, floor: o.floor(ref, dev.owner.User), joins: entered,
			messages: map[uint64]*pb.Content{}, dialog: item.Dialog,
		}
		return ""
	}
	has.dialog = item.Dialog
	has.joins = entered
	if item.More {
		from := item.Events[0].Seq
		if hole, ok := bodyOf(item.Events[0]).(*pb.Hole); ok {
			from = hole.From // A hole's seq is the end of its range.
		}
		has.base, has.through = from-1, from-1
		maps.DeleteFunc(has.messages, func(seq uint64, _ *pb.Content) bool { return seq <= has.base })
	}
	t := o.conversation(ref)
	if len(t.members[dev.owner.User]) != entered {
		has.through = item.Through // The user has rejoined, but the dialog has not been updated yet.
		if t.direct.closed {       // The counts also differ if a side closed without receiving any event.
			has.base = item.Through
			clear(has.messages)
		}
		return ""
	}
	if problem := o.applyMissedEvents(has, t, dev.owner.User, item); problem != "" {
		return problem
	}
	for _, seq := range item.Hidden {
		delete(has.messages, seq)
	}
	return ""
}

// mayReset reports whether Sync may reset a dialog. It may if part of the log was deleted, the user
// deleted many messages, or a side was ever closed.
func (o *oracle) mayReset(ref entity.Ref, owner entity.Caller) bool {
	const remembered = 64
	_, cleared := o.conversation(ref).clears[owner.User]
	return cleared || o.floor(ref, owner.User) > 1 || o.conversation(ref).deleteCounts[owner.User] > remembered || o.conversation(ref).direct.closed
}

// floor returns the seq from which a log is complete. The kernel decides when old events are
// deleted, so the floor is read from the store.
func (o *oracle) floor(ref entity.Ref, user string) uint64 {
	viewer := entity.UserCaller(ref.Tenant, user, "")
	return o.w.reg.Position(o.w.check.durable, ref, viewer, o.w.core.Policy(ref.Tenant), 1).Floor
}

// bodyOf returns the body of an event in a reply.
func bodyOf(e *pb.Event) proto.Message {
	_, body := decodeEvent(e)
	return body
}

// applyMissedEvents applies missed events. They must be exactly the events that the user may see.
func (o *oracle) applyMissedEvents(has *localConversation, t *conversationModel, user string, item *pb.SyncedDialog) string {
	at := has.through
	for _, e := range item.Events {
		name, body := decodeEvent(e)
		from := e.Seq
		if hole, ok := body.(*pb.Hole); ok {
			from = hole.From
		}
		if from <= at || e.Seq > item.Through {
			return fmt.Sprintf("%s %d is out of order: it comes after %d and must be at most %d", name, e.Seq, at, item.Through)
		}
		for seq := max(at+1, has.floor); seq < e.Seq; seq++ {
			if t.mustSync(user, seq) && !t.expired[seq] {
				return fmt.Sprintf("event %d is missing", seq)
			}
		}
		at = e.Seq
		if _, isStub := body.(*pb.Stub); isStub != (t.needsStub(e.Seq) && t.inReadableRange(user, e.Seq)) {
			return fmt.Sprintf("wrong %s %d: a sync must contain stubs for exactly the restricted posts", name, e.Seq)
		} else if isStub {
			continue
		}
		if _, isHole := body.(*pb.Hole); isHole && t.mustSync(user, e.Seq) || !isHole && !t.mayRead(user, e.Seq) {
			return fmt.Sprintf("wrong %s %d: may read this event = %v", name, e.Seq, t.mayRead(user, e.Seq))
		}
		if problem := o.applyToDevice(has, t, user, e.Seq, body); problem != "" {
			return problem
		}
	}
	for seq := max(at+1, has.floor); seq <= item.Through; seq++ {
		if t.mustSync(user, seq) && !t.expired[seq] {
			return fmt.Sprintf("event %d is missing", seq)
		}
	}
	// Deleting a conversation with a blocked user removes access to the log immediately, and the dialog
	// shortly afterward.
	deleted := item.Dialog.GetSide() == pb.Side_CLOSED && !t.inReadableRange(user, has.through)
	if item.Through < has.through && !deleted {
		return fmt.Sprintf("the log ends at %d, but the device already had it up to %d", item.Through, has.through)
	}
	has.through = item.Through
	return ""
}

// mustSync reports whether a sync must contain an event. A user who has just left a page or a tribe may still read its
// public posts, but the dialog is about to disappear, so the sync can omit them.
func (t *conversationModel) mustSync(user string, seq uint64) bool {
	return t.mayRead(user, seq) && (t.isMember(user) || !t.hasPosts()) && !t.conceals(user, seq)
}

// applyToDevice changes the device's copy in the same way as a client.
func (o *oracle) applyToDevice(has *localConversation, t *conversationModel, user string, seq uint64, body proto.Message) string {
	switch b := body.(type) {
	case *pb.MessageSent:
		has.messages[seq] = b.Content
		return o.checkMessage(t, user, seq, b)
	case *pb.MessageEdited:
		if _, ok := has.messages[b.Seq]; ok && b.Message != nil {
			has.messages[b.Seq] = b.Message.Content
		}
	case *pb.MessageRevoked:
		if _, ok := has.messages[b.Seq]; ok {
			has.messages[b.Seq] = nil
		}
	case *pb.MessagesExpired:
		maps.DeleteFunc(has.messages, func(seq uint64, _ *pb.Content) bool { return seq >= b.From && seq <= b.Through })
	}
	return ""
}

// compareDevices synchronizes every device completely, and then compares its copy with the
// dialog lists of its owner.
func (d *driver) compareDevices() {
	o := d.w.check.oracle
	owners := slices.Collect(maps.Keys(o.devices))
	slices.SortFunc(owners, func(a, b entity.Caller) int {
		return cmp.Or(cmp.Compare(a.Tenant, b.Tenant), cmp.Compare(a.User, b.User))
	})
	for _, owner := range owners {
		d.syncAll(o.devices[owner])
		list := map[uint64]*pb.DialogItem{}
		for _, req := range dialogListRequests() {
			call, refused := d.w.reg.NewCall(d.w.reg.ByName("Dialogs.List"), owner, req)
			if refused != nil {
				d.w.fail("Dialogs.List: %s", refused.Msg)
				return
			}
			d.w.core.Submit(call, func(res entity.Result) {
				for _, item := range res.Reply.(*pb.ListDialogsResponse).Dialogs {
					list[item.ConversationId] = item
				}
			})
		}
		d.w.settle()
		if d.w.failure != nil {
			return
		}
		if problem := o.compareDevice(o.devices[owner], list); problem != "" {
			d.w.fail("at the end, the device of %s is wrong: %s", owner.User, problem)
		}
	}
}

// compareDevice compares the final copy of a device with the real conversations and with a
// list of dialogs.
func (o *oracle) compareDevice(dev *device, list map[uint64]*pb.DialogItem) string {
	got := slices.DeleteFunc(slices.Sorted(maps.Keys(dev.has)), func(id uint64) bool {
		return o.conversation(entity.Conversation(dev.owner.Tenant, id)).unlisted(dev.owner.User)
	})
	if want := slices.Sorted(maps.Keys(list)); !slices.Equal(got, want) {
		return fmt.Sprintf("it has the dialogs %v, want %v", got, want)
	}
	for id, item := range list {
		has := dev.has[id]
		t := o.conversation(entity.Conversation(dev.owner.Tenant, id))
		want := map[uint64]*pb.Content{}
		for seq, s := range t.messages {
			if seq > has.base && t.mayRead(dev.owner.User, seq) {
				want[seq] = t.expectedCiphertext(seq, has.messages[seq], s.content)
			}
		}
		for seq := range t.messages { // Devices fetch restricted posts on demand instead of storing them.
			if t.needsStub(seq) || t.posts.wasRestricted[seq] {
				delete(want, seq)
				delete(has.messages, seq)
			}
		}
		same := maps.EqualFunc(has.messages, want, func(a, b *pb.Content) bool { return proto.Equal(a, b) })
		got := has.dialog.State
		now := item.State
		switch {
		case !same:
			return fmt.Sprintf("it has the messages %v in conversation %d, want %v", has.messages, id, want)
		case has.dialog.Side != item.Side:
			return fmt.Sprintf("conversation %d has the side %v, want %v", id, has.dialog.Side, item.Side)
		case !proto.Equal(has.dialog.Settings, item.Settings):
			return fmt.Sprintf("conversation %d has the settings %v, want %v", id, has.dialog.Settings, item.Settings)
		case got.GetUnread() != now.GetUnread() || got.GetMentions() != now.GetMentions() || got.GetHead() != now.GetHead():
			return fmt.Sprintf("conversation %d has the state %v, want %v", id, got, now)
		case got.GetRead() != now.GetRead() || got.GetDelivered() != now.GetDelivered():
			return fmt.Sprintf("conversation %d has the wrong read position: %v, want %v", id, got, now)
		case now.GetPeerRead() != 0 && got.GetPeerRead() != now.GetPeerRead():
			return fmt.Sprintf("conversation %d has the wrong read position of the other user: %v, want %v", id, got, now)
		}
	}
	return ""
}
