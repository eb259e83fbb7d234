package demo

import (
	"context"
	"time"

	"kith.example/actors/pb"
)

// These durations apply at Config.Pace 1.
const (
	// watchEvery is how often the town checks whether visitors are connected.
	watchEvery = 2 * time.Second
	// stayAwake is how long the town stays active after the last visitor has disconnected.
	stayAwake = 3 * time.Minute
	// rotateEvery is how often residents may connect or disconnect, and how often offline residents poll
	// for new messages.
	rotateEvery = 4 * time.Second
	// Residents stay connected for a time between minStay and maxStay.
	minStay, maxStay = time.Minute, 5 * time.Minute
	// leaveAlone is how long scripted messages pause in a conversation after a visitor writes there.
	leaveAlone = 40 * time.Second
	// lively is how long visitors can be idle before the town slows down. Idle visitors may still be
	// reading.
	lively = 5 * time.Minute
	// replayDelay is the delay before a conversation that has run out of lines replays them.
	replayDelay = 24 * time.Hour
)

// watch checks whether visitors are connected. If there are none, the town sleeps: all
// residents are disconnected, and only this check continues.
func (t *Town) watch(ctx context.Context) error {
	defer t.after(watchEvery, t.watch)
	t.report(ctx, t.greetNewcomers(ctx))
	watch := t.mainGroup.With[0]
	visitors := t.visitors()
	there := &pb.GetPeopleResponse{}
	if err := t.callHTTP(ctx, t.people[watch], "People.Get", &pb.GetPeopleRequest{UserIds: visitors, ConversationId: t.mainGroup.id}, there); err != nil {
		return err
	}
	for _, p := range there.People {
		if p.GetPresence().GetOnline() {
			t.seen = time.Now()
		}
	}
	switch quiet := t.since(t.seen) > stayAwake; {
	case quiet && t.awake:
		t.sleep()
	case !quiet && !t.awake:
		t.awake = true
		t.active = time.Now()
		for _, do := range []func(context.Context) error{
			t.startScene,
			t.rotateOnline,
			t.declineCalls,
			t.syncDevices,
			t.follow,
			t.moveResident,
			t.stageEncounter,
		} {
			t.after(0, do)
		}
	}
	return nil
}

func (t *Town) visitors() []string {
	var ids []string
	for _, p := range t.Script.People {
		if p.Visitor {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// sleep cancels all scheduled actions and disconnects all residents.
func (t *Town) sleep() {
	t.awake = false
	t.schedule.entries = nil // watch reschedules itself.
	for _, c := range t.chats {
		c.reply = nil
	}
	t.close()
}

// rotateOnline connects and disconnects residents at random. Offline residents poll over HTTP for messages
// from visitors.
func (t *Town) rotateOnline(ctx context.Context) error {
	defer t.after(rotateEvery, t.rotateOnline)
	for _, p := range t.Script.People {
		r := t.people[p.ID]
		connected, until := r.state()
		switch {
		case p.Visitor:
		case connected && time.Now().After(until):
			r.leave()
		case connected:
		case t.rng.IntN(100) == 0: // About one resident connects every 30 seconds.
			if _, err := t.connect(ctx, r); err != nil {
				return err
			}
		default:
			if err := t.pollDialogs(ctx, r); err != nil {
				return err
			}
		}
	}
	return nil
}

// polledDialogs is the number of conversations that pollDialogs reads from each list.
const polledDialogs = 3

// pollDialogs checks an offline resident's latest conversations and message requests for unread messages
// from visitors.
func (t *Town) pollDialogs(ctx context.Context, p *resident) error {
	for _, requests := range []bool{false, true} {
		list := &pb.ListDialogsResponse{}
		if err := t.callHTTP(ctx, p, "Dialogs.List", &pb.ListDialogsRequest{Limit: polledDialogs, Requests: requests}, list); err != nil {
			return err
		}
		for _, d := range list.Dialogs {
			if last := d.State.GetLast(); last != nil && d.State.Unread > 0 && t.isVisitor(last.By) {
				t.handleMessage(visitorMessage{p, d.ConversationId, last})
			}
		}
	}
	return nil
}

// declineCalls declines the calls that ring for residents, who cannot talk. It polls, because most residents are
// offline.
func (t *Town) declineCalls(ctx context.Context) error {
	defer t.after(rotateEvery, t.declineCalls)
	for _, p := range t.Script.People {
		if p.Visitor {
			continue
		}
		ringing := &pb.ListIncomingCallsResponse{}
		if err := t.callHTTP(ctx, t.people[p.ID], "Calls.ListIncoming", &pb.ListIncomingCallsRequest{}, ringing); err != nil {
			return err
		}
		for _, call := range ringing.Calls {
			decline := &pb.LeaveCallRequest{ConversationId: call.ConversationId, CallId: call.CallId, Reason: pb.LeaveCallRequest_DECLINE}
			t.after(t.randomDuration(2*time.Second, 3*time.Second), func(ctx context.Context) error {
				return t.call(ctx, p.ID, "Calls.Leave", decline, &pb.LeaveCallResponse{})
			})
		}
	}
	return nil
}

// startScene starts a random scene in a conversation where no visitor has written recently.
func (t *Town) startScene(ctx context.Context) error {
	var scenes []*chat // A conversation is listed once for each of its remaining scenes.
	for _, c := range t.chats {
		if c.Chat == nil || c.id == 0 || t.since(c.visited) < leaveAlone {
			continue
		}
		if c.next == len(c.Lines) && time.Since(c.last) > replayDelay {
			c.next = c.Later
		}
		for _, l := range c.Lines[c.next:] {
			if l.Scene {
				scenes = append(scenes, c)
			}
		}
	}
	if len(scenes) == 0 {
		t.after(time.Minute, t.startScene)
		return nil
	}
	return t.startTyping(ctx, scenes[t.rng.IntN(len(scenes))])
}

// startTyping shows that the author of the next line is typing.
func (t *Town) startTyping(ctx context.Context, c *chat) error {
	l := &c.Lines[c.next]
	t.after(typingTime(l.Text), func(ctx context.Context) error { return t.continueScene(ctx, c) })
	return t.call(ctx, l.By, "Typing.Type", &pb.TypeRequest{ConversationId: c.id}, &pb.TypeResponse{})
}

// continueScene sends the current line and schedules the next line or scene. Pauses between scenes grow
// while visitors are idle, reaching 11 minutes after an hour, so that a tab left open is not flooded with
// messages.
func (t *Town) continueScene(ctx context.Context, c *chat) error {
	actions, err := t.sendLine(ctx, c)
	c.last = time.Now()
	for _, d := range actions {
		t.after(t.randomDuration(time.Second, 8*time.Second), func(ctx context.Context) error { return t.call(ctx, d.by, d.method, d.req, d.resp) })
	}
	if c.next < len(c.Lines) && !c.Lines[c.next].Scene {
		t.after(t.randomDuration(time.Second, 4*time.Second), func(ctx context.Context) error { return t.startTyping(ctx, c) })
	} else {
		t.after(t.randomDuration(2*time.Second, 5*time.Second)+max(0, t.since(t.active)-lively)/5, t.startScene)
	}
	return err
}

// typingTime returns how long a resident takes to type text. It stays under 6 seconds, when the typing
// indicator expires.
func typingTime(text string) time.Duration {
	d := time.Second
	for _, r := range text {
		if r < 0x2E80 {
			d += 40 * time.Millisecond
		} else {
			d += 150 * time.Millisecond // CJK characters take longer to type.
		}
	}
	return min(d, 5500*time.Millisecond)
}
