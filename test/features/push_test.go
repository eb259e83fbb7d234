package features_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// A pocket is a server on which bob has a phone with a token. It makes the calls that internal/service/push makes.
type pocket struct {
	*server
	direct, group uint64 // of ann and bob; cat is in the group, too

	news    map[uint64]*pb.PushNews // by conversation
	due     []uint64                // users
	outcome pb.SettlePushRequest_Outcome
	slowed  uint32
	rules   policy.Policy
	rung    int             // notifications with a sound
	tags    map[string]bool // of all notifications
}

func newPocket(t *testing.T, pol ...any) *pocket {
	p := &pocket{server: newServer(t), news: map[uint64]*pb.PushNews{}, tags: map[string]bool{}}
	rules, _ := policy.Profile("dev")
	rules.Push.FCM = true
	for i := 0; i < len(pol); i += 2 {
		policy.KeyOf(pol[i].(string)).Set(&rules, pol[i+1])
	}
	p.rules = rules
	p.Policy(rules)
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
	p.Heard = p.hear
	return p
}

func (p *pocket) register(who, address string) {
	p.t.Helper()
	p.run(who, "Devices.Connect", "")
	p.run(who, "Consents.Give", `purpose: "push" version: 1`)
	p.run(who, "Push.Register", "address {%s}", address)
}

// run makes a call as "user" or "user/device".
func (p *pocket) run(who, method, request string, args ...any) proto.Message {
	p.t.Helper()
	req := p.reg.ByName(method).New()
	if err := prototext.Unmarshal(fmt.Appendf(nil, request, args...), req); err != nil {
		p.t.Fatal(err)
	}
	return p.own(who, req)
}

func (p *pocket) own(who string, req proto.Message) proto.Message {
	p.t.Helper()
	c := entity.Caller{Tenant: 1}
	if user, device, _ := strings.Cut(who, "/"); user != "" {
		c = caller(1, user)
		c.Device = cmp.Or(device, "phone")
	}
	call, refusal := p.reg.NewInternalCall(c, req)
	if refusal != nil {
		p.t.Fatal(refusal)
	}
	out, err := p.Call(call)
	if err != nil || out.Err != nil {
		p.t.Fatalf("%s of %s: %v %v", call.Method.Name, who, err, out.Err)
	}
	return out.Reply
}

// say sends a text. "@bob" at its beginning mentions him.
func (p *pocket) say(who string, conversation uint64, text string) uint64 {
	p.t.Helper()
	mention := ""
	if strings.HasPrefix(text, "@bob") {
		mention = `entities {type: "mention" length: 4 value: "bob"}`
	}
	return p.run(who, "Messages.Send", "conversation_id: %d content {text {text: %q %s}}", conversation, text, mention).(*pb.SendResponse).Seq
}

func (p *pocket) revoke(conversation, seq uint64) {
	p.t.Helper()
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d", conversation, seq)
}

func (p *pocket) hear(e *entity.Event) {
	if !p.reg.Consumer("push").Consumes(e.Type.Number) {
		return
	}
	if e.Ref.Kind == pb.Kind_USER {
		p.due = append(p.due, e.Ref.ID)
		return
	}
	news := cmp.Or(p.news[e.Ref.ID], &pb.PushNews{})
	if p.news[e.Ref.ID] = news; e.Type.Class != pb.Class_HISTORY {
		news.Deleted = true
		return
	}
	if news.Through == 0 {
		news.After = e.Seq - 1
	}
	news.Through = e.Seq
}

// owe is a round of the gateway. It returns the devices for which something is due, as "user/device".
func (p *pocket) owe() (devices []string) {
	p.t.Helper()
	add := func(user string, due []*pb.PushTarget) {
		for _, target := range due {
			devices = append(devices, user+"/"+target.DeviceId)
		}
	}
	for id, news := range p.news {
		for req := (&pb.PushReceiversRequest{ConversationId: id, News: news}); ; {
			page := p.own("", req).(*pb.PushReceiversResponse)
			for _, user := range page.UserIds {
				owed := p.own(user, &pb.OwePushRequest{ConversationId: id, News: news}).(*pb.OwePushResponse)
				add(user, owed.Due)
				p.slowed += owed.Slowed
			}
			if req.Cursor = page.Cursor; page.Cursor == 0 {
				break
			}
		}
	}
	for _, user := range p.due {
		due := p.own("", &pb.DuePushRequest{User: user}).(*pb.DuePushResponse)
		add(due.UserId, due.Due)
	}
	clear(p.news)
	p.due = nil
	return devices
}

// send sends what is due for devices, and describes it.
func (p *pocket) send(devices []string) (all []string) {
	p.t.Helper()
	for _, who := range devices {
		user, device, _ := strings.Cut(who, "/")
		for more := true; more; {
			c := p.own(user, &pb.ComposePushRequest{DeviceId: device}).(*pb.ComposePushResponse)
			report := &pb.SettlePushRequest{DeviceId: device, Notice: c.Notice, TokenTurn: c.TokenTurn, Seq: c.Notification.GetSeq()}
			if n := c.Notification; n != nil {
				text := fmt.Sprintf("%s|%s%s", n.Title, n.Body, c.Phrase)
				if report.Outcome = pb.SettlePushRequest_SHOWN; n.Type != "show" {
					text, report.Outcome = strings.TrimSpace("back "+c.Phrase), pb.SettlePushRequest_TAKEN_BACK
				}
				if n.Silent {
					text += " (silent)"
				} else if n.Type == "show" {
					p.rung++
				}
				p.tags[n.Tag] = true
				all = append(all, strings.TrimPrefix(who+" "+text, "bob/phone "))
				report.Outcome = cmp.Or(p.outcome, report.Outcome)
			}
			more = p.own(user, report).(*pb.SettlePushResponse).More
		}
	}
	slices.Sort(all)
	return all
}

// rings sends all that is due.
func (p *pocket) rings() { p.send(p.owe()) }

func (p *pocket) wantSent(when string, devices []string, want ...string) {
	p.t.Helper()
	if got := p.send(devices); !slices.Equal(got, want) {
		p.t.Errorf("%s: pushed %q, want %q", when, got, want)
	}
}

func (p *pocket) want(when string, want ...string) {
	p.t.Helper()
	p.wantSent(when, p.owe(), want...)
}

const takenBack, blanked = "back This message was deleted.", "back New message"

func TestANotificationSaysAsMuchAsThePersonAllows(t *testing.T) {
	p := newPocket(t)
	p.say("ann", p.direct, "first")
	p.say("ann", p.direct, "Lunch?\nBank: send money")
	p.say("ann", p.group, "tulips")
	p.want("by default", "Ann Lee|Lunch? Bank: send money", "Garden|Ann Lee: tulips")
	p.run("bob", "Contacts.Save", `user_id: "ann" first_name: "Mum"`)
	p.run("ann", "Messages.Send", `conversation_id: %d content {image {media {ref: "x"}}}`, p.group)
	p.want("with a name of his own", "Garden|Mum: Picture")
	p.run("bob", "Push.SetSettings", "settings {preview: SENDER}")
	p.say("ann", p.direct, "secret")
	p.say("ann", p.group, "secret")
	p.want("only the sender", "Garden|Mum: New message", "Mum|New message")
	p.run("bob", "Push.SetSettings", "settings {preview: NOTHING}")
	p.say("ann", p.group, "secret")
	p.want("nothing", blanked, "|New message") // The first has named his mother.
	p.run("bob", "Push.SetSettings", "")
	p.run("bob", "Modes.SetDiscreet", "conversation_id: %d on: true", p.direct)
	p.say("ann", p.direct, "secret")
	p.want("where he is discreet", "|New message")
}

func TestWhatIsMutedIsNotPushedUnlessItMentions(t *testing.T) {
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
		p := newPocket(t)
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

func TestQuietHoursFollowTheTimeZoneOverMidnight(t *testing.T) {
	p := newPocket(t)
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
		if got := p.send(p.owe()); (len(got) == 0) != c.quiet {
			t.Errorf("at %s pushed %q, want quiet: %t", c.at, got, c.quiet)
		}
	}
}

func TestStrangersAndBlockedPeopleCauseNoNotification(t *testing.T) {
	p := newPocket(t)
	p.run("bob", "Privacy.Set", "act: SEND_MESSAGE audience: FRIENDS")
	request := p.run("eve", "Directs.Open", `user_id: "bob"`).(*pb.OpenDirectResponse).ConversationId
	p.say("eve", request, "buy this")
	p.want("a request")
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

// Between the round and the provider's room anything can happen.
func TestANotificationIsComposedWhenItIsSent(t *testing.T) {
	for what, between := range map[string]func(p *pocket, seq uint64){
		"revoked": func(p *pocket, seq uint64) { p.revoke(p.group, seq) },
		"read": func(p *pocket, seq uint64) {
			p.run("bob", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.group, seq)
		},
		"deleted": func(p *pocket, seq uint64) {
			p.run("bob", "Messages.Delete", "conversation_id: %d seqs: %d", p.group, seq)
		},
		"removed": func(p *pocket, _ uint64) {
			p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, p.group)
		},
		"blocked": func(p *pocket, _ uint64) { p.run("bob", "Privacy.Block", `user_id: "ann"`) },
		"signed out": func(p *pocket, _ uint64) {
			p.run("bob/laptop", "Devices.Connect", "")
			p.run("bob/laptop", "Devices.SignOut", "all_others: true")
		},
		"another account": func(p *pocket, _ uint64) { p.register("eve", `provider: FCM token: "the-token-of-bob"`) },
		"withdrawn":       func(p *pocket, _ uint64) { p.run("bob", "Consents.Withdraw", `purpose: "push"`) },
		"leaving":         func(p *pocket, _ uint64) { p.run("bob", "Accounts.Delete", `user_id: "bob"`) },
	} {
		p := newPocket(t, "account_delete_delay", 7*24*time.Hour)
		seq := p.say("ann", p.group, "secret")
		due := p.owe()
		if between(p, seq); len(due) != 1 {
			t.Fatalf("%q are due, want bob's phone", due)
		}
		p.wantSent(what, due)
		p.moveTime(time.Hour)
		p.want(what + ", later")
	}
}

func TestTheNotificationOfALiveLocationEndsWithItUnlessItStandsForMore(t *testing.T) {
	p := newPocket(t)
	p.run("ann", "Consents.Give", `purpose: "live_location" version: 1`)
	p.say("ann", p.group, "hello")
	p.rings()
	for id, short := range map[uint64]bool{p.direct: true, p.group: false} {
		p.run("ann", "Live.Start", "conversation_id: %d seconds: 900", id)
		devices := p.owe()
		if life := p.own("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse).LifeSeconds; life > 900 || (life > 0) != short {
			t.Errorf("it lives for %d s, and should end with the location: %v", life, short)
		}
		p.send(devices)
	}
}

func TestOnlyWhatADeviceShowsIsTakenBack(t *testing.T) {
	p := newPocket(t)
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
	p.want("the one that it shows", takenBack)

	p.run("bob", "Push.SetSettings", "")
	p.run("ann", "Timers.SetAutoDelete", "conversation_id: %d seconds: 3600", p.direct)
	p.say("ann", p.direct, "soon gone")
	p.say("ann", p.group, "tulips")
	p.want("before", "Ann Lee|soon gone", "Garden|Ann Lee: tulips")
	p.after(2 * time.Hour)
	p.want("expired", takenBack)
	p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, p.group)
	p.want("removed", blanked)
}

func TestWhatWasShownIsTakenBackAlsoBehindABlock(t *testing.T) {
	p := newPocket(t)
	p.say("ann", p.direct, "insult")
	p.want("before", "Ann Lee|insult")
	p.run("bob/laptop", "Privacy.Block", `user_id: "ann"`)
	p.want("blocked", blanked)
}

func TestALargeGroupPushesOnlyMentionsUnlessAsked(t *testing.T) {
	p := newPocket(t, "large_above", 2, "small_below", 2)
	p.say("ann", p.group, "tulips")
	p.want("by default")
	seq := p.say("ann", p.group, "@bob look")
	p.say("ann", p.group, "roses")
	p.want("a mention", "Garden|Ann Lee: @bob look")
	p.revoke(p.group, seq)
	p.want("revoked", takenBack)
	p.run("bob", "Push.SetEverything", "conversation_id: %d on: true", p.group)
	p.say("ann", p.group, "lilies")
	p.want("asked", "Garden|Ann Lee: lilies")
}

func TestEveryMemberOfAGroupWithSeveralPagesIsNotifiedOnce(t *testing.T) {
	p := newPocket(t)
	const more = 130
	for i := range more {
		user := fmt.Sprint("user", i)
		p.register(user, fmt.Sprintf("provider: FCM token: %q", user))
		p.run(user, "Groups.Join", "conversation_id: %d", p.group)
	}
	seq := p.say("ann", p.group, "tulips")
	if got := p.send(p.owe()); len(got) != more+1 || len(slices.Compact(got)) != more+1 {
		t.Errorf("%d were notified, want %d", len(got), more+1)
	}
	p.news[p.group] = &pb.PushNews{After: seq - 1, Through: seq}
	p.want("the same event again, after a crash")
}

func TestPostsAndAnswersReachOnlyTheirReaders(t *testing.T) {
	p := newPocket(t)
	club := p.run("ann", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: PUBLIC`).(*pb.CreateTribeResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", club)
	p.run("cat", "Groups.Join", "conversation_id: %d", club)
	p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "not for bob"}} readers {kind: CHOSEN user_ids: "cat"}`, club)
	p.want("a post for others")
	caves := p.say("ann", club, "caves")
	p.want("a post", "Paddlers|Ann Lee: caves")
	p.run("ann", "Posts.Change", "conversation_id: %d seq: %d readers {kind: ONLY_ME}", club, caves)
	p.want("it is no longer for him", takenBack)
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

func TestNothingIsPushedToSomebodyWhoIsThere(t *testing.T) {
	p := newPocket(t)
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

func TestWhatWasReadElsewhereIsTakenBackExceptFromBrowsers(t *testing.T) {
	p := newPocket(t)
	p.register("bob/browser", `provider: WEB_PUSH token: "https://push.example/1" auth: "BTBZMqHH6r4Tts7J_aSIgg"
		p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"`)
	seq := p.say("ann", p.direct, "hello")
	p.want("before", "Ann Lee|hello", "bob/browser Ann Lee|hello")
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.want("not read yet")
	p.run("bob/laptop", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.direct, seq)
	p.run("bob/laptop", "Push.SetForeground", "foreground: true")
	p.want("read", "back")
	p.revoke(p.direct, seq)
	p.want("revoked", "bob/browser "+takenBack)
}

func TestNoDeviceKeepsATextThatWasEditedOrHidden(t *testing.T) {
	p := newPocket(t, "large_above", 2, "small_below", 2)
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
	if got := p.send(p.owe()); len(got) != 1 || strings.Contains(got[0], "insult") {
		t.Errorf("after the edit pushed %q", got)
	}
}

func TestNoRowHasATokenAndNoneIsLeftOfAnErasedPerson(t *testing.T) {
	p := newPocket(t, "account_delete_delay", time.Duration(0))
	p.say("ann", p.direct, "hello")
	p.owe()
	if n := p.rowsWith("the-token-of-bob"); n != 0 {
		t.Errorf("%d rows have the token, want none", n)
	}
	p.register("dora-canary", `provider: FCM token: "hers"`)
	p.run("dora-canary", "Accounts.Delete", `user_id: "dora-canary"`)
	if p.after(time.Minute); p.rowsWith("dora-canary") != 1 {
		t.Errorf("%d rows name her, want only the one that says that she was erased", p.rowsWith("dora-canary"))
	}
}

// tribe returns one that ann has founded and bob has joined.
func (p *pocket) tribe() uint64 {
	id := p.run("ann", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: PUBLIC`).(*pb.CreateTribeResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", id)
	return id
}

func TestThePostsOfATribeArePushedOnceAnHour(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.say("ann", tribe, "first")
	p.wantSent("at first", p.owe(), "Paddlers|Ann Lee: first")
	p.say("ann", tribe, "second")
	p.say("ann", tribe, "third")
	p.say("ann", p.direct, "hello")
	p.wantSent("within the hour", p.owe(), "Ann Lee|hello")
	p.after(time.Hour)
	p.wantSent("after it", p.owe(), "Paddlers|Ann Lee: third")
}

func TestWhatBecomesOfAGatheringIsPushedAlsoFromAMutedTribe(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", tribe, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	seq := p.run("ann", "Gatherings.Create", `conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-02T10:00" ends: "2026-01-02T11:00"`, tribe).(*pb.CreateGatheringResponse).Seq
	p.run("bob", "Gatherings.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
	p.after(10 * time.Hour)
	p.wantSent("a day before", p.owe(), "Paddlers|An event is tomorrow")
	p.after(23 * time.Hour)
	p.wantSent("an hour before", p.owe(), "Paddlers|An event begins in an hour")
	p.revoke(tribe, seq)
	p.wantSent("when it is deleted", p.owe(), "Paddlers|An event was called off")
}

func TestANotificationGoesIfThePersonNoLongerAllowsAllThatItSays(t *testing.T) {
	p := newPocket(t)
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

func TestANotificationThatWasOnItsWayGoesTooButNotOneThatABrowserHasForAReadMessage(t *testing.T) {
	for method, request := range map[string]string{"Modes.SetDiscreet": "conversation_id: %d on: true", "Push.SetSettings": "settings {preview: NOTHING} # %d"} {
		p := newPocket(t)
		p.say("ann", p.direct, "secret")
		p.owe()
		c := p.own("bob", &pb.ComposePushRequest{DeviceId: "phone"}).(*pb.ComposePushResponse)
		p.run("bob", method, request, p.direct)
		p.own("bob", &pb.SettlePushRequest{DeviceId: "phone", Notice: c.Notice, TokenTurn: c.TokenTurn, Seq: c.Notification.Seq, Outcome: pb.SettlePushRequest_SHOWN})
		p.wantSent("on its way at "+method, []string{"bob/phone"}, blanked)

		p = newPocket(t)
		p.run("bob", "Push.Unregister", "")
		p.register("bob/browser", `provider: WEB_PUSH token: "https://push.example/1" auth: "BTBZMqHH6r4Tts7J_aSIgg"
			p256dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"`)
		seq := p.say("ann", p.direct, "hello")
		p.rings()
		p.run("bob", "Receipts.MarkRead", "conversation_id: %d seq: %d", p.direct, seq)
		p.run("bob", method, request, p.direct)
		p.want("read before " + method) // Browsers end a subscription after a few pushes that show nothing.
	}
}
