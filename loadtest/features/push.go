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

	"golang.org/x/sync/errgroup"

	"kith/actors/pb"
	"kith/gateway/client"
	"kith/loadtest"
	"kith/loadtest/result"
)

const (
	// pushWait is the wait of the server before it pushes. It is shorter than usual, so that less idle time is measured.
	pushWait = 300 * time.Millisecond
	// afterRound is the time that the server has to end its work after the last message or push of a round.
	afterRound = 2 * pushWait
	// laterRounds is the number of measured rounds after the first one with pushes.
	laterRounds = 3
)

// PushSettings are the settings that the server of a load of notifications needs.
func PushSettings() []string {
	const at = "tenants." + loadtest.Tenant + ".push."
	return []string{at + "insecure_endpoints=true", fmt.Sprint(at, "wait=", pushWait)}
}

// A PushReport is the result of a load of notifications. Each figure is for one receiver of one message.
type PushReport struct {
	Pushes  int       `json:"pushes"`
	Without PushRound `json:"without_token"`
	First   PushRound `json:"first_push"` // the badge is counted from nothing
	Later   PushRound `json:"later_push"`
}

// A PushRound says what a message costs for each receiver.
type PushRound struct {
	CPU    float64 `json:"server_cpu_us"`
	Fsyncs float64 `json:"fsyncs"`
}

// A pushLoad is a load of notifications in progress. The first plan.Users people have tokens, as many others have none, and
// then come those who write: one for each dialog.
type pushLoad struct {
	plan      loadtest.Plan
	server    *loadtest.Server
	people    []*client.Client
	writesTo  []uint64 // for each receiver, the conversation in which the first writer reaches them
	pushes    []atomic.Int64
	allPushes atomic.Int64
}

// Push measures messages to people who are offline, at a fixed rate. In each round, everybody gets one message.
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
	return p.Report(ctx, s, r)
}

// ServeHTTP is the service of Web Push. The path is the number of a person.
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

// prepare makes the dialogs, registers the tokens, and lets the receivers go offline.
func (l *pushLoad) prepare(ctx context.Context, service string) error {
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	users, encode := l.plan.Users, base64.RawURLEncoding.EncodeToString
	for _, stage := range []struct {
		name  string
		count int
		do    func(n int) error
	}{
		{"connecting", len(l.people), func(n int) (err error) {
			l.people[n], err = loadtest.Dial(ctx, l.server, loadtest.UserName(n))
			return err
		}},
		{"opening dialogs", users * (l.plan.Dialogs - 1), func(n int) error {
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
		if err := l.each(ctx, stage.name, stage.count, 0, stage.do); err != nil {
			return err
		}
	}
	l.disconnect(2 * users)
	return loadtest.Sleep(ctx, l.plan.Warmup)
}

// each calls do with the numbers below count, one after each pause, and for some at once.
func (l *pushLoad) each(ctx context.Context, stage string, count int, pause time.Duration, do func(n int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(dialers)
	shown, began := l.plan.Progress.Stage(stage, count), time.Now()
	var err error
	for n := 0; n < count && err == nil; n++ {
		group.Go(func() error { return do(n) })
		shown(n)
		err = errors.Join(ctx.Err(), loadtest.Sleep(ctx, time.Until(began.Add(pause*time.Duration(n+1)))))
	}
	if err = errors.Join(group.Wait(), err); err != nil {
		return fmt.Errorf("%s: %w", stage, err)
	}
	return nil
}

// perMessage returns the number of people who receive a message.
func (l *pushLoad) perMessage() int { return max(1, l.plan.Members) }

// open opens a direct conversation from both sides, because a stranger can send only a request.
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

// createConversation makes the conversation in which the first writer reaches a receiver or, in a group, also the next ones.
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

// disconnect ends the connections of the first people.
func (l *pushLoad) disconnect(people int) {
	for n, c := range l.people[:people] {
		if c != nil {
			c.Close()
			l.people[n] = nil
		}
	}
}

// measure runs rounds for plan.Users receivers from the first on.
func (l *pushLoad) measure(ctx context.Context, r *PushRound, first, rounds int) (err error) {
	before, err := l.server.Usage(ctx)
	if err != nil {
		return err
	}
	users, each := l.plan.Users, l.perMessage()
	if rounds > 1 && l.plan.Profile != "" {
		profiled := make(chan error, 1)
		go func() { // It ends with the profile.
			profiled <- l.server.Profile(ctx, l.plan.Profile, time.Duration(rounds*(users/l.plan.Rate+1))*time.Second)
		}()
		defer func() { err = errors.Join(err, <-profiled) }()
	}
	for range rounds {
		owed := l.allPushes.Load() + int64(users-first)
		if err := l.each(ctx, "sending", users/each, time.Second*time.Duration(each)/time.Duration(l.plan.Rate), func(n int) error {
			return l.send(ctx, 2*users, l.writesTo[first+n*each])
		}); err != nil {
			return err
		}
		if err := errors.Join(loadtest.Until(ctx, "a push for everybody", func() bool { return l.allPushes.Load() >= owed }), loadtest.Sleep(ctx, afterRound)); err != nil {
			return err
		}
	}
	after, err := l.server.Usage(ctx)
	r.CPU, r.Fsyncs = loadtest.Micros(after.CPU-before.CPU)/float64(rounds*users), float64(after.Fsyncs-before.Fsyncs)/float64(rounds*users)
	return err
}

// Checked implements loadtest.Details.
func (*PushReport) Checked() string {
	return "Each receiver of each message got one push."
}

// Figures implements loadtest.Details.
func (r *PushReport) Figures(all *result.Figures) {
	round := func(name, row string, of PushRound) {
		all.Row(row, result.CPU("cpu_"+name, "CPU per receiver", of.CPU).AsHeadline("CPU: "+row), result.Cost("fsyncs_"+name, "fsyncs", of.Fsyncs, result.Things))
	}
	all.Row("pushes", result.Count("pushes", "", r.Pushes))
	round("without_token", "without a token", r.Without)
	round("first_push", "a person's first push", r.First)
	round("later_push", "a later push", r.Later)
}
