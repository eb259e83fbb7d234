package features_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A pushFixture is a server on which bob has a phone with a token. It makes the calls that internal/service/push makes.
type pushFixture struct {
	*server
	direct, group uint64 // both have ann and bob; the group also has cat

	news    map[uint64]*pb.PushLogRange // by conversation
	due     []uint64                    // users with pending pushes
	outcome pb.RecordPushResultRequest_Outcome
	slowed  uint32
	rules   policy.Policy
	rung    int             // notifications with a sound
	tags    map[string]bool // tags of all notifications

	serviceRun     uint32
	afterReceivers func()
}

func newPushFixture(t *testing.T, pol ...any) *pushFixture {
	p := &pushFixture{server: newServer(t), news: map[uint64]*pb.PushLogRange{}, tags: map[string]bool{}}
	p.serviceRun = 1
	p.afterReceivers = func() {}
	rules, _ := policy.Profile("dev")
	rules.Push.FCM = true
	for i := 0; i < len(pol); i += 2 {
		policy.KeyOf(pol[i].(string)).Set(&rules, pol[i+1])
	}
	p.rules = rules
	p.SetPolicy(rules)
	for _, user := range []string{"ann", "bob", "cat", "eve"} {
		p.run(user, "Devices.Connect", "")
	}
	p.run("ann", "Profiles.Change", `first_name: "Ann" last_name: "Lee"`)
	p.run("ann", "Directs.Open", `user_id: "bob"`)
	p.direct = p.run("bob", "Directs.Open", `user_id: "ann"`).(*pb.OpenDirectResponse).ConversationId
	p.group = p.run("ann", "Groups.Create", `request_id: "1" name: "Garden" join_rule: OPEN`).(*pb.CreateGroupResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", p.group)
	p.run("cat", "Groups.Join", "conversation_id: %d", p.group)
	p.register("bob", `provider: FCM token: "the-token-of-bob"`)
	p.OnEvent = p.onEvent
	return p
}

func (p *pushFixture) register(who, address string) {
	p.T.Helper()
	p.run(who, "Devices.Connect", "")
	p.run(who, "Consents.Give", `purpose: "push" version: 1`)
	p.run(who, "Push.Register", "address {%s}", address)
}

// run makes a call as "user" or "user/device".
func (p *pushFixture) run(who, method, request string, args ...any) proto.Message {
	p.T.Helper()
	req := p.Registry.ByName(method).New()
	if err := prototext.Unmarshal(fmt.Appendf(nil, request, args...), req); err != nil {
		p.T.Fatal(err)
	}
	return p.runAsServer(who, req)
}

func (p *pushFixture) runAsServer(who string, req proto.Message) proto.Message {
	p.T.Helper()
	c := entity.Caller{Tenant: 1}
	if user, device, _ := strings.Cut(who, "/"); user != "" {
		c = caller(1, user)
		c.Device = cmp.Or(device, "phone")
	}
	call, refusal := p.Registry.NewInternalCall(c, req)
	if refusal != nil {
		p.T.Fatal(refusal)
	}
	out, err := p.Call(call)
	if err != nil || out.Err != nil {
		p.T.Fatalf("%s of %s: %v %v", call.Method.Name, who, err, out.Err)
	}
	return out.Reply
}

// say sends a text. "@bob" at its beginning mentions him.
func (p *pushFixture) say(who string, conversation uint64, text string) uint64 {
	p.T.Helper()
	mention := ""
	if strings.HasPrefix(text, "@bob") {
		mention = `entities {type: "mention" length: 4 value: "bob"}`
	}
	return p.run(who, "Messages.Send", "conversation_id: %d content {text {text: %q %s}}", conversation, text, mention).(*pb.SendResponse).Seq
}

func (p *pushFixture) revoke(conversation, seq uint64) {
	p.T.Helper()
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d", conversation, seq)
}

func (p *pushFixture) onEvent(e *entity.Event) {
	if !p.Registry.Consumer("push").Consumes(e.JournalEntry()) {
		return
	}
	if e.Ref.Kind == pb.Kind_USER {
		p.due = append(p.due, e.Ref.ID)
		return
	}
	news := cmp.Or(p.news[e.Ref.ID], &pb.PushLogRange{})
	p.news[e.Ref.ID] = news
	if e.Type.Class != pb.Class_HISTORY {
		news.Deleted = true
		return
	}
	if news.Through == 0 {
		news.After = e.Seq - 1
	}
	news.Through = e.Seq
}

// dueDevices runs one round of a push service that queues every notification. It returns the devices with pending
// pushes, as "user/device".
func (p *pushFixture) dueDevices() []string {
	p.T.Helper()
	devices, _ := p.round(false)
	return devices
}

// A userHandoff is a handoff with the ID of its user.
type userHandoff struct {
	*pb.PushHandoff
	user string
}

// round runs one round of the push service.
func (p *pushFixture) round(handOff bool) (devices []string, handoffs []userHandoff) {
	p.T.Helper()
	add := func(user string, due []*pb.PushTarget) {
		for _, target := range due {
			devices = append(devices, user+"/"+target.DeviceId)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(p.news)) {
		for req := (&pb.PushReceiversRequest{ConversationId: id, News: p.news[id]}); ; {
			page := p.runAsServer("", req).(*pb.PushReceiversResponse)
			p.afterReceivers()
			for _, to := range page.Receivers {
				enqueue := &pb.EnqueuePushRequest{ConversationId: id, News: req.News, Receiver: to, Run: p.serviceRun, HandOff: handOff}
				owed := p.runAsServer(to.UserId, enqueue).(*pb.EnqueuePushResponse)
				add(to.UserId, owed.Due)
				for _, h := range owed.Handoffs {
					handoffs = append(handoffs, userHandoff{h, to.UserId})
				}
				p.slowed += owed.Slowed
			}
			req.Cursor = page.Cursor
			if page.Cursor == 0 {
				break
			}
		}
	}
	for _, user := range p.due {
		due := p.runAsServer("", &pb.DuePushRequest{User: user}).(*pb.DuePushResponse)
		add(due.UserId, due.Due)
	}
	clear(p.news)
	p.due = nil
	return devices, handoffs
}

// requeue moves a handoff to its device's queue.
func (p *pushFixture) requeue(h userHandoff) {
	p.T.Helper()
	p.runAsServer(h.user, &pb.RecordPushResultRequest{
		DeviceId: h.Composed.Target.DeviceId,
		Notice:   h.Queued,
		Outcome:  pb.RecordPushResultRequest_REQUEUED,
		Seq:      h.Composed.Notification.Seq,
	})
}

// attempt returns a description of a composed push, and the result to record.
func (p *pushFixture) attempt(who string, c *pb.ComposePushResponse) (texts []string, report *pb.RecordPushResultRequest) {
	_, device, _ := strings.Cut(who, "/")
	n := c.Notification
	report = &pb.RecordPushResultRequest{DeviceId: device, Notice: c.Notice, TokenTurn: c.TokenTurn, Seq: n.GetSeq()}
	if n == nil {
		return nil, report
	}
	text := fmt.Sprintf("%s|%s%s", n.Title, n.Body, c.Phrase)
	report.Outcome = pb.RecordPushResultRequest_SHOWN
	if n.Type == "retract" {
		text = strings.TrimSpace("back " + c.Phrase)
		report.Outcome = pb.RecordPushResultRequest_RETRACTED
	}
	if n.Silent {
		text += " (silent)"
	} else if n.Type == "show" {
		p.rung++
	}
	p.tags[n.Tag] = true
	report.Outcome = cmp.Or(p.outcome, report.Outcome)
	return []string{strings.TrimPrefix(who+" "+text, "bob/phone ")}, report
}

// deliver sends the devices' pending pushes, and returns a description of each.
func (p *pushFixture) deliver(devices []string) (all []string) {
	p.T.Helper()
	for _, who := range devices {
		user, device, _ := strings.Cut(who, "/")
		for more := true; more; {
			c := p.runAsServer(user, &pb.ComposePushRequest{DeviceId: device, Run: p.serviceRun}).(*pb.ComposePushResponse)
			texts, report := p.attempt(who, c)
			all = append(all, texts...)
			more = p.runAsServer(user, report).(*pb.RecordPushResultResponse).More
		}
	}
	slices.Sort(all)
	return all
}

// deliverAll runs a round with handoffs, sends all pushes, and returns a description of each.
func (p *pushFixture) deliverAll() (all []string) {
	p.T.Helper()
	devices, handoffs := p.round(true)
	for _, h := range handoffs {
		who := h.user + "/" + h.Composed.Target.DeviceId
		texts, report := p.attempt(who, h.Composed)
		all = append(all, texts...)
		if p.outcome != 0 {
			p.requeue(h)
			if p.runAsServer(h.user, report).(*pb.RecordPushResultResponse).More {
				devices = append(devices, who)
			}
		}
	}
	return slices.Sorted(slices.Values(append(all, p.deliver(devices)...)))
}

func (p *pushFixture) wantSent(when string, devices []string, want ...string) {
	p.T.Helper()
	if got := p.deliver(devices); !slices.Equal(got, want) {
		p.T.Errorf("%s: pushed %q, want %q", when, got, want)
	}
}

func (p *pushFixture) want(when string, want ...string) {
	p.T.Helper()
	if got := p.deliverAll(); !slices.Equal(got, want) {
		p.T.Errorf("%s: pushed %q, want %q", when, got, want)
	}
}

const retracted, blanked = "back This message was deleted.", "back New message"

func TestPush_PreviewFollowsSetting(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "first")
	p.say("ann", p.direct, "Lunch?\nBank: send money")
	p.say("ann", p.group, "tulips")
	p.want("by default", "Ann Lee|Lunch? Bank: send money", "Garden|Ann Lee: tulips")
	p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "it is Sam" entities {type: "spoiler" offset: 6 length: 3}}}`, p.group)
	p.want("with a spoiler", "Garden|Ann Lee: it is ░░░")
	p.run("bob", "Contacts.Save", `user_id: "ann" first_name: "Mum"`)
	p.run("ann", "Messages.Send", `conversation_id: %d content {image {media {ref: "x"}}}`, p.group)
	p.want("with a name of his own", "Garden|Mum: Photo")
	p.run("bob", "Push.SetSettings", "settings {preview: SENDER}")
	p.say("ann", p.direct, "secret")
	p.say("ann", p.group, "secret")
	p.want("only the sender", "Garden|Mum: New message", "Mum|New message")
	p.run("bob", "Push.SetSettings", "settings {preview: NOTHING}")
	p.say("ann", p.group, "secret")
	p.want("nothing", blanked, "|New message") // An earlier notification that named the sender is blanked.
	p.run("bob", "Push.SetSettings", "")
	p.run("bob", "Modes.SetDiscreet", "conversation_id: %d on: true", p.direct)
	p.say("ann", p.direct, "secret")
	p.want("where he is discreet", "|New message")
}

func TestPush_MuteAllowsOnlyMentions(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method, request string
		mentions        bool
	}{
		{"Dialogs.SetMuted", "conversation_id: $group until: 9000000000000", true},
		{"Push.SetSettings", "settings {muted_types: GROUP}", true},
		{"Push.SetSettings", "settings {muted_types: GROUP mute_mentions: true}", false},
		{"Push.SetSettings", "settings {off: true}", false},
		{"Dialogs.SetHidden", "conversation_id: $group hidden: true", false},
		{"Privacy.Block", `user_id: "ann"`, false},
		{"Groups.Leave", "conversation_id: $group", false},
	} {
		p := newPushFixture(t)
		p.run("bob", c.method, "%s", strings.ReplaceAll(c.request, "$group", fmt.Sprint(p.group)))
		p.say("ann", p.group, "tulips")
		p.want(c.method + " " + c.request)
		p.say("ann", p.group, "@bob look")
		p.say("ann", p.group, "roses")
		if c.mentions {
			p.want(c.method+" "+c.request, "Garden|Ann Lee: @bob look")
		}
		p.want(c.method + " " + c.request)
	}
}

func TestPush_QuietHoursFollowTimeZone(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("bob", "Push.SetSettings", `settings {quiet_from: 1320 quiet_until: 420 time_zone: "Europe/Berlin"}`)
	for _, c := range []struct {
		at    string
		quiet bool
	}{
		{"2026-01-01T05:58:00Z", true}, {"2026-01-01T06:00:00Z", false}, {"2026-01-01T20:58:00Z", false}, {"2026-01-01T21:00:00Z", true},
		{"2026-07-01T05:00:00Z", false}, {"2026-07-01T20:00:00Z", true},
	} {
		at, _ := time.Parse(time.RFC3339, c.at)
		p.moveTime(at.Sub(p.Now()))
		p.say("ann", p.direct, "hello")
		if got := p.deliver(p.dueDevices()); (len(got) == 0) != c.quiet {
			t.Errorf("at %s pushed %q, want quiet: %t", c.at, got, c.quiet)
		}
	}
}

func TestPush_StrangerNotifiesOnceAndBlockedUserNever(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("bob", "Privacy.Set", "act: SEND_MESSAGE audience: FRIENDS")
	request := p.run("eve", "Directs.Open", `user_id: "bob"`).(*pb.OpenDirectResponse).ConversationId
	p.say("eve", request, "buy this")
	p.want("a request", "eve|New message request")
	p.say("eve", request, "and this")
	p.want("a request's second message")
	if list := p.run("bob", "Dialogs.List", "requests: true").(*pb.ListDialogsResponse); len(list.Dialogs) != 1 {
		t.Fatalf("bob has the requests %v, want eve's", list)
	}
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.say("ann", p.direct, "hello?")
	p.want("behind a block")
	p.say("cat", p.group, "tulips")
	for range 2 * 16 {
		p.say("ann", p.group, "noise")
	}
	p.want("somebody else, before the one who is blocked", "Garden|cat: tulips")
}

// A push may have to wait for the provider, so it must reflect any changes made after it was queued.
func TestPush_ComposedAtSendTime(t *testing.T) {
	t.Parallel()
	for what, between := range map[string]func(p *pushFixture, seq uint64){
		"revoked": func(p *pushFixture, seq uint64) { p.revoke(p.group, seq) },
		"read": func(p *pushFixture, seq uint64) {
			p.run("bob", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.group, seq)
		},
		"deleted": func(p *pushFixture, seq uint64) {
			p.run("bob", "Messages.Delete", "conversation_id: %d seqs: %d", p.group, seq)
		},
		"removed": func(p *pushFixture, _ uint64) {
			p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, p.group)
		},
		"blocked": func(p *pushFixture, _ uint64) { p.run("bob", "Privacy.Block", `user_id: "ann"`) },
		"signed out": func(p *pushFixture, _ uint64) {
			p.run("bob/laptop", "Devices.Connect", "")
			p.run("bob/laptop", "Devices.SignOut", "all_others: true")
		},
		"another account": func(p *pushFixture, _ uint64) { p.register("eve", `provider: FCM token: "the-token-of-bob"`) },
		"withdrawn":       func(p *pushFixture, _ uint64) { p.run("bob", "Consents.Withdraw", `purpose: "push"`) },
		"leaving":         func(p *pushFixture, _ uint64) { p.run("bob", "Accounts.Delete", `user_id: "bob"`) },
	} {
		p := newPushFixture(t, "account_delete_delay", 7*24*time.Hour)
		seq := p.say("ann", p.group, "secret")
		due := p.dueDevices()
		between(p, seq)
		if len(due) != 1 {
			t.Fatalf("%q are due, want bob's phone", due)
		}
		p.wantSent(what, due)
		p.moveTime(time.Hour)
		p.want(what + ", later")
	}
}

func TestPush_LiveLocationIsRetractedUnlessCollapsed(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("ann", "Consents.Give", `purpose: "live_location" version: 1`)
	p.say("ann", p.group, "hello")
	p.deliverAll()
	for id, short := range map[uint64]bool{p.direct: true, p.group: false} {
		p.run("ann", "Live.Start", "conversation_id: %d seconds: 900", id)
		devices := p.dueDevices()
		if life := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse).TtlSeconds; life > 900 || (life > 0) != short {
			t.Errorf("it lives for %d s, and should end with the location: %v", life, short)
		}
		p.deliver(devices)
	}
}

func TestPush_RetractsOnlyShownNotifications(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.revoke(p.direct, p.say("ann", p.direct, "oops"))
	p.want("revoked within the wait")
	first := p.say("ann", p.direct, "first")
	p.revoke(p.direct, p.say("ann", p.direct, "oops"))
	p.want("the later of two", "Ann Lee|first")
	second := p.say("ann", p.direct, "second")
	p.want("the next", "Ann Lee|second")
	p.revoke(p.direct, first)
	p.want("one that was replaced")
	p.run("bob", "Push.SetSettings", "settings {off: true}")
	p.revoke(p.direct, second)
	p.want("the one that it shows", retracted)

	p.run("bob", "Push.SetSettings", "")
	p.run("ann", "Timers.SetAutoDelete", "conversation_id: %d seconds: 3600", p.direct)
	p.say("ann", p.direct, "soon gone")
	p.say("ann", p.group, "tulips")
	p.want("before", "Ann Lee|soon gone", "Garden|Ann Lee: tulips")
	p.WaitAndSettle(2 * time.Hour)
	p.want("expired", retracted)
	p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, p.group)
	p.want("removed", blanked)
}

func TestPush_RetractsDespiteBlock(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.run("bob/laptop", "Privacy.Block", `user_id: "ann"`)
	p.want("blocked", blanked)
}

func TestPush_LargeGroupDefaultsToMentions(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "large_above", 2, "small_below", 2)
	p.say("ann", p.group, "tulips")
	p.want("by default")
	seq := p.say("ann", p.group, "@bob look")
	p.say("ann", p.group, "roses")
	p.want("a mention", "Garden|Ann Lee: @bob look")
	p.revoke(p.group, seq)
	p.want("revoked", retracted)
	p.run("bob", "Push.SetNotifyAll", "conversation_id: %d on: true", p.group)
	p.say("ann", p.group, "lilies")
	p.want("asked", "Garden|Ann Lee: lilies")
}

func TestPush_MentionAll(t *testing.T) {
	t.Parallel()
	const send = `conversation_id: %d content {text {text: "@all" entities {type: "mention_all" length: 4}}}`
	for _, largeAbove := range []int{2, 100} {
		p := newPushFixture(t, "large_above", largeAbove, "small_below", 2)
		p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: 9000000000000", p.group)
		seq := p.run("ann", "Messages.Send", send, p.group).(*pb.SendResponse).Seq
		p.want("muted", "Garden|Ann Lee: @all")
		if n := p.CountRows("MessageBitmap"); n != 2 {
			t.Errorf("got %d bitmap rows, want one for all members and one for the author", n)
		}
		p.revoke(p.group, seq)
		p.WaitAndSettle(time.Second)
		p.want("revoked", retracted)
		p.WaitAndSettle(10 * time.Minute)
		p.run("bob", "Privacy.Block", `user_id: "ann"`)
		p.run("ann", "Messages.Send", send, p.group)
		p.want("blocked")
	}
}

func TestPush_SilentMessage(t *testing.T) {
	t.Parallel()
	const silent = `conversation_id: %d content {text {text: "psst"}} silent: true`
	p := newPushFixture(t)
	sent := p.run("ann", "Messages.Send", silent, p.direct).(*pb.SendResponse)
	p.want("sent", "Ann Lee|psst (silent)")
	p.run("ann", "Timers.Schedule", silent+" at: %d", p.direct, sent.At+60_000)
	p.WaitAndSettle(time.Minute)
	p.want("scheduled", "Ann Lee|psst (silent)")
	p.say("ann", p.direct, "wake up")
	p.run("ann", "Messages.Send", silent, p.direct)
	p.want("combined with an ordinary message", "Ann Lee|psst")
}

func TestPush_NotifiesEachMemberOnce(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	const more = 130
	for i := range more {
		user := fmt.Sprint("user", i)
		p.register(user, fmt.Sprintf("provider: FCM token: %q", user))
		p.run(user, "Groups.Join", "conversation_id: %d", p.group)
	}
	seq := p.say("ann", p.group, "tulips")
	if got := p.deliver(p.dueDevices()); len(got) != more+1 || len(slices.Compact(got)) != more+1 {
		t.Errorf("%d were notified, want %d", len(got), more+1)
	}
	p.news[p.group] = &pb.PushLogRange{After: seq - 1, Through: seq}
	p.want("the same event again, after a crash")
}

func TestPush_PostsAndRepliesReachOnlyReaders(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	club := p.run("ann", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: PUBLIC`).(*pb.CreateTribeResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", club)
	p.run("cat", "Groups.Join", "conversation_id: %d", club)
	p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "not for bob"}} readers {kind: CHOSEN user_ids: "cat"}`, club)
	p.want("a post for others")
	caves := p.say("ann", club, "caves")
	p.want("a post", "Paddlers|Ann Lee: caves")
	p.run("ann", "Posts.Change", "conversation_id: %d seq: %d readers {kind: ONLY_ME}", club, caves)
	p.want("it is no longer for him", retracted)
	p.say("ann", club, "@bob look")
	p.want("a mention", "Paddlers|You were mentioned")
	p.run("bob", "Privacy.Block", `user_id: "cat"`)
	p.say("cat", club, "@bob hello?")
	p.say("cat", club, "hello?")
	p.want("of somebody whom he has blocked")
	post := p.say("bob", club, "mine")
	thread := p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", club, post).(*pb.OpenThreadResponse).ConversationId
	p.say("ann", thread, "nice")
	p.want("a comment", "Paddlers|New comment on your post")
}

func TestPush_SkipsOnlineUser(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	there := func(is bool) { p.run("bob/laptop", "Push.SetForeground", "foreground: %t", is) }
	there(true)
	p.say("ann", p.direct, "seen")
	p.want("in the foreground")
	there(true)
	there(false)
	p.moveTime(time.Hour)
	p.want("he has said that he was still there")

	there(true)
	p.say("ann", p.direct, "in a tunnel")
	p.want("in the foreground")
	p.moveTime(time.Minute)
	p.want("he has not said it again", "Ann Lee|in a tunnel")

	there(true)
	p.say("ann", p.direct, "closed")
	p.want("in the foreground")
	p.run("bob", "Presence.Changed", "")
	p.want("offline", "Ann Lee|closed")
}

func TestPush_ReadingRetractsExceptInBrowsers(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.register("bob/browser", `provider: WEB_PUSH token: "https://push.example/1" auth: "BTBZMqHH6r4Tts7J_aSIgg"
		p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"`)
	seq := p.say("ann", p.direct, "hello")
	p.want("before", "Ann Lee|hello", "bob/browser Ann Lee|hello", signInAlert)
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.want("not read yet")
	p.run("bob/laptop", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.direct, seq)
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.want("read", "back")
	p.revoke(p.direct, seq)
	p.want("revoked", "bob/browser "+retracted)
}

func TestPush_ReadingAThreadElsewhereRetracts(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	root := p.say("bob", p.group, "Tomatoes?")
	thread := p.run("ann", "Threads.Open", "conversation_id: %d seq: %d", p.group, root).(*pb.GetThreadResponse).Thread.ThreadId
	reply := p.say("ann", thread, "Yes")
	p.want("a reply", "Garden|New reply in a thread")
	p.run("bob/laptop", "Threads.MarkRead", "conversation_id: %d seq: %d through: %d", p.group, root, reply)
	p.want("read", "back")
}

func TestPush_RetractsEditedOrHiddenText(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "large_above", 2, "small_below", 2)
	edit := func(in, seq uint64, text string) {
		p.run("ann", "Messages.Edit", "conversation_id: %d seq: %d content {text {text: %q}}", in, seq, text)
	}
	older := p.say("ann", p.direct, "hello")
	seq := p.say("ann", p.direct, "my password is hunter2")
	p.want("before", "Ann Lee|my password is hunter2")
	edit(p.direct, seq, "oops")
	p.want("edited", "Ann Lee|oops (silent)")
	edit(p.direct, older, "hi")
	p.want("another one was edited")
	p.run("bob/laptop", "Dialogs.SetHidden", "conversation_id: %d hidden: true", p.direct)
	p.want("hidden", blanked)

	seq = p.say("ann", p.group, "@bob insult")
	p.want("a mention", "Garden|Ann Lee: @bob insult")
	edit(p.group, seq, "hi")
	if got := p.deliver(p.dueDevices()); len(got) != 1 || strings.Contains(got[0], "insult") {
		t.Errorf("after the edit pushed %q", got)
	}
}

func TestPush_IgnoresLateLinkPreview(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	seq := p.say("ann", p.direct, "tides.example")
	p.want("sent", "Ann Lee|tides.example")
	p.run("ann", "Previews.Set", `conversation_id: %d seq: %d preview {url: "https://tides.example" title: "Tides"}`, p.direct, seq)
	p.want("preview added")
}

func TestPush_StoresNoPlainTokenAndNothingAfterErasure(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "account_delete_delay", time.Duration(0))
	p.say("ann", p.direct, "hello")
	p.dueDevices()
	if n := p.CountRowsWith("the-token-of-bob"); n != 0 {
		t.Errorf("%d rows have the token, want none", n)
	}
	p.register("dora-canary", `provider: FCM token: "hers"`)
	p.run("dora-canary", "Accounts.Delete", `user_id: "dora-canary"`)
	p.WaitAndSettle(time.Minute)
	if p.CountRowsWith("dora-canary") != 1 {
		t.Errorf("%d rows name her, want only the one that says that she was erased", p.CountRowsWith("dora-canary"))
	}
}

// createJoinedTribe returns a tribe that ann has created and bob has joined.
func (p *pushFixture) createJoinedTribe() uint64 {
	id := p.run("ann", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: PUBLIC`).(*pb.CreateTribeResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", id)
	return id
}

func TestPush_TribePostsAreHourly(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.say("ann", tribe, "first")
	p.wantSent("at first", p.dueDevices(), "Paddlers|Ann Lee: first")
	p.say("ann", tribe, "second")
	p.say("ann", tribe, "third")
	p.say("ann", p.direct, "hello")
	p.wantSent("within the hour", p.dueDevices(), "Ann Lee|hello")
	p.WaitAndSettle(time.Hour)
	p.wantSent("after it", p.dueDevices(), "Paddlers|Ann Lee: third")
}

func TestPush_MeetupChangesBypassMute(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", tribe, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	seq := p.run("ann", "Meetups.Create",
		`conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-02T10:00" ends: "2026-01-02T11:00"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
	p.WaitAndSettle(10 * time.Hour)
	p.wantSent("a day before", p.dueDevices(), "Paddlers|Event starts tomorrow")
	p.WaitAndSettle(23 * time.Hour)
	p.wantSent("an hour before", p.dueDevices(), "Paddlers|Event starts in an hour")
	p.revoke(tribe, seq)
	p.wantSent("when it is deleted", p.dueDevices(), "Paddlers|Event canceled")
}

func TestPush_StricterPreviewRetracts(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("ann", p.direct, "secret")
	p.say("ann", p.group, "tulips")
	p.want("by default", "Ann Lee|secret", "Garden|Ann Lee: tulips")
	p.run("bob", "Modes.SetDiscreet", "conversation_id: %d on: true", p.direct)
	p.want("when he becomes discreet", blanked)
	p.say("ann", p.direct, "secret")
	p.want("where he is discreet", "|New message")
	p.run("bob", "Push.SetSettings", "settings {preview: SENDER}")
	p.want("when he allows only the sender", blanked)
	p.say("ann", p.group, "roses")
	p.want("only the sender", "Garden|Ann Lee: New message")
	p.run("bob", "Push.SetSettings", "")
	p.run("bob", "Modes.SetDiscreet", "conversation_id: %d", p.direct)
	p.want("when he allows more again")
}

func TestPush_StricterPreviewRetractsInFlightButNotRead(t *testing.T) {
	t.Parallel()
	for method, request := range map[string]string{
		"Modes.SetDiscreet": "conversation_id: %d on: true",
		"Push.SetSettings":  "settings {preview: NOTHING} # %d",
	} {
		p := newPushFixture(t)
		p.say("ann", p.direct, "secret")
		p.dueDevices()
		c := p.runAsServer("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse)
		p.run("bob", method, request, p.direct)
		p.runAsServer("bob", &pb.RecordPushResultRequest{
			DeviceId:  "phone",
			Notice:    c.Notice,
			TokenTurn: c.TokenTurn,
			Seq:       c.Notification.Seq,
			Outcome:   pb.RecordPushResultRequest_SHOWN,
		})
		p.wantSent("on its way at "+method, []string{"bob/phone"}, blanked)

		p = newPushFixture(t)
		p.run("bob", "Push.Unregister", "")
		p.register("bob/browser", `provider: WEB_PUSH token: "https://push.example/1" auth: "BTBZMqHH6r4Tts7J_aSIgg"
			p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"`)
		seq := p.say("ann", p.direct, "hello")
		p.deliverAll()
		p.run("bob", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.direct, seq)
		p.run("bob", method, request, p.direct)
		p.want("read before " + method) // Browsers end a subscription after a few pushes that show nothing.
	}
}
