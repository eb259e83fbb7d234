package features

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/loadtest"
	"kith.example/loadtest/result"
)

const (
	// pushWait is the server's delay before sending a push. It is shorter than the default to reduce the
	// idle time in the measurement.
	pushWait = 300 * time.Millisecond
	// afterRound gives the server time to finish its work after a round.
	afterRound = 2 * pushWait
	// laterRounds is the number of measured rounds after each user's first push.
	laterRounds = 3
)

// PushSettings returns the server settings that the push workload requires.
func PushSettings() []string {
	const at = "tenants." + loadtest.Tenant + ".push."
	return []string{at + "insecure_endpoints=true", fmt.Sprint(at, "wait=", pushWait)}
}

// A PushReport holds the results of the push workload.
type PushReport struct {
	Pushes      int       `json:"pushes"`
	BusiestNode int       `json:"busiest_node_pushes"` // the most that one node has sent
	Without     PushRound `json:"without_token"`
	First       PushRound `json:"first_push"` // includes computing the badge count from scratch
	Later       PushRound `json:"later_push"`
}

// A PushRound is the server's cost per message and recipient.
type PushRound struct {
	CPU    float64 `json:"server_cpu_us"`
	Fsyncs float64 `json:"fsyncs"`
}

// A pushLoad is a running push workload. Its users are, in order: plan.Users recipients with push tokens,
// as many without tokens, and plan.Dialogs senders.
type pushLoad struct {
	plan      loadtest.Plan
	server    *loadtest.Server
	people    []*client.Client
	writesTo  []uint64 // each recipient's conversation with the first sender
	pushes    []atomic.Int64
	allPushes atomic.Int64
}

// Push measures messages sent to offline users at a fixed rate. Each recipient gets one message per round.
func Push(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
	l := &pushLoad{
		plan: p, server: s, people: make([]*client.Client, 2*p.Users+p.Dialogs), writesTo: make([]uint64, 2*p.Users), pushes: make([]atomic.Int64, p.Users),
	}
	service := httptest.NewServer(l)
	defer service.Close()
	defer l.disconnect(len(l.people))
	if err := l.prepare(ctx, service.URL); err != nil {
		return nil, err
	}
	r := &PushReport{Pushes: (1 + laterRounds) * p.Users}
	if err := errors.Join(l.measure(ctx, &r.Without, p.Users, 1), l.measure(ctx, &r.First, 0, 1), l.measure(ctx, &r.Later, 0, laterRounds)); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	for n := range l.pushes {
		if got := l.pushes[n].Load(); got != 1+laterRounds {
			return nil, fmt.Errorf("%s got %d pushes for %d messages", loadtest.UserName(n), got, 1+laterRounds)
		}
	}
	busiest, err := s.MaxMetric(ctx, "kith_push_attempt_seconds_count")
	if err != nil {
		return nil, err
	}
	r.BusiestNode = int(busiest)
	return p.Report(ctx, s, r)
}

// ServeHTTP implements a fake Web Push service. The URL path is the recipient's index.
func (l *pushLoad) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.Atoi(r.URL.Path[1:])
	if _, unread := io.Copy(io.Discard, r.Body); err != nil || unread != nil || n < 0 || n >= len(l.pushes) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	l.pushes[n].Add(1)
	l.allPushes.Add(1)
	w.WriteHeader(http.StatusCreated)
}

// prepare creates the conversations, registers the push tokens and disconnects the recipients.
func (l *pushLoad) prepare(ctx context.Context, service string) error {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	users := l.plan.Users
	encode := base64.RawURLEncoding.EncodeToString
	for _, stage := range []struct {
		name  string
		count int
		do    func(n int) error
	}{
		{"ramping up", len(l.people), func(n int) (err error) {
			l.people[n], err = loadtest.Dial(ctx, l.server, loadtest.UserName(n))
			return err
		}},
		{"creating chats", users * (l.plan.Dialogs - 1), func(n int) error {
			writer := 2*users + 1 + n%(l.plan.Dialogs-1)
			id, err := l.open(ctx, writer, n/(l.plan.Dialogs-1))
			return errors.Join(err, l.send(ctx, writer, id))
		}},
		{"joining", 2 * users / l.perMessage(), func(n int) error { return l.createConversation(ctx, n*l.perMessage()) }},
		{"registering", users, func(n int) error {
			address := &pb.PushAddress{
				Provider: pb.PushAddress_WEB_PUSH, Token: fmt.Sprint(service, "/", n), P256Dh: encode(key.PublicKey().Bytes()), Auth: encode(make([]byte, 16)),
			}
			return errors.Join(
				l.people[n].Call(ctx, "Consents.Give", &pb.GiveConsentRequest{Purpose: "push", Version: 1}, &pb.GiveConsentResponse{}),
				l.people[n].Call(ctx, "Push.Register", &pb.RegisterPushRequest{Address: address}, &pb.RegisterPushResponse{}))
		}},
	} {
		if err := runStage(ctx, l.plan, stage.name, stage.count, dialers, 0, stage.do); err != nil {
			return err
		}
	}
	if err := l.plan.Barrier.Wait(ctx); err != nil {
		return err
	}
	l.disconnect(2 * users)
	return loadtest.Sleep(ctx, l.plan.Warmup)
}

// perMessage returns the number of recipients per message.
func (l *pushLoad) perMessage() int { return max(1, l.plan.Members) }

// open opens a direct conversation from both sides, so that it is not a message request.
func (l *pushLoad) open(ctx context.Context, a, b int) (uint64, error) {
	opened := &pb.OpenDirectResponse{}
	err := errors.Join(
		l.people[a].Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: loadtest.UserName(b)}, opened),
		l.people[b].Call(ctx, "Directs.Open", &pb.OpenDirectRequest{UserId: loadtest.UserName(a)}, opened))
	return opened.ConversationId, err
}

func (l *pushLoad) send(ctx context.Context, writer int, to uint64) error {
	content := pb.TextContent("Shall we meet at the harbour at seven?")
	return l.people[writer].Call(ctx, "Messages.Send", &pb.SendRequest{RequestId: rand.Text(), ConversationId: to, Content: content}, &pb.SendResponse{})
}

// createConversation creates the first sender's conversation with recipient first. In group mode, it
// contains plan.Members consecutive recipients.
func (l *pushLoad) createConversation(ctx context.Context, first int) (err error) {
	writer := 2 * l.plan.Users
	if l.plan.Members == 0 {
		l.writesTo[first], err = l.open(ctx, writer, first)
		return err
	}
	created := &pb.CreateGroupResponse{}
	err = l.people[writer].Call(ctx, "Groups.Create", &pb.CreateGroupRequest{RequestId: rand.Text(), Name: "Load", JoinRule: pb.JoinRule_OPEN}, created)
	for n := first; n < first+l.plan.Members && err == nil; n++ {
		l.writesTo[n] = created.ConversationId
		err = l.people[n].Call(ctx, "Groups.Join", &pb.JoinRequest{ConversationId: created.ConversationId}, &pb.JoinResponse{})
	}
	return err
}

// disconnect closes the connections of the users with indexes below people.
func (l *pushLoad) disconnect(people int) {
	for n, c := range l.people[:people] {
		if c != nil {
			c.Close()
			l.people[n] = nil
		}
	}
}

// measure runs the given number of rounds for plan.Users recipients, starting at index first.
func (l *pushLoad) measure(ctx context.Context, r *PushRound, first, rounds int) (err error) {
	if err := l.plan.Barrier.Wait(ctx); err != nil {
		return err
	}
	before, _, err := l.server.UsageOfAll(ctx)
	if err != nil {
		return err
	}
	users := l.plan.Users
	each := l.perMessage()
	if first == 0 && l.plan.Profile != "" {
		file := l.plan.Profile
		if rounds == 1 {
			file += ".first"
		}
		profiled := make(chan error, 1)
		go func() {
			profiled <- l.server.Profile(ctx, file, time.Duration(rounds*(users/l.plan.Rate+1))*time.Second)
		}()
		defer func() { err = errors.Join(err, <-profiled) }()
	}
	for range rounds {
		owed := l.allPushes.Load() + int64(users-first)
		if err := runStage(ctx, l.plan, "sending", users/each, dialers, time.Second*time.Duration(each)/time.Duration(l.plan.Rate), func(n int) error {
			return l.send(ctx, 2*users, l.writesTo[first+n*each])
		}); err != nil {
			return err
		}
		if err := errors.Join(
			loadtest.Until(ctx, "all push notifications", func() bool { return l.allPushes.Load() >= owed }),
			loadtest.Sleep(ctx, afterRound),
		); err != nil {
			return err
		}
	}
	after, _, err := l.server.UsageOfAll(ctx)
	r.CPU = loadtest.Micros(after.CPU-before.CPU) / float64(rounds*users)
	r.Fsyncs = float64(after.Fsyncs-before.Fsyncs) / float64(rounds*users)
	return err
}

// Checked implements loadtest.Details.
func (*PushReport) Checked() string {
	return "Every recipient received exactly one push per message."
}

// Figures implements loadtest.Details.
func (r *PushReport) Figures(all *result.Figures) {
	round := func(name, row string, of PushRound) {
		all.Row(row,
			result.CPU("cpu_"+name, "CPU per recipient", of.CPU).AsHeadline("CPU: "+row),
			result.Cost("fsyncs_"+name, "fsyncs", of.Fsyncs, result.Things))
	}
	all.Row("pushes", result.Count("pushes", "", r.Pushes))
	if r.BusiestNode < r.Pushes {
		all.Row("pushes", result.Count("node_pushes", "by the busiest node", r.BusiestNode))
	}
	round("without_token", "no push token", r.Without)
	round("first_push", "first push", r.First)
	round("later_push", "subsequent pushes", r.Later)
}
