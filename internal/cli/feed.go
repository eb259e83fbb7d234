package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/wire"
	"kith.example/internal/config"
	"kith.example/internal/demo/irc"
)

// FeedCmd replays an IRC log into a group, with one connection per user, and verifies that the group's
// history matches the log.
type FeedCmd struct {
	config.Flags

	Log    string `arg:"" type:"existingfile" help:"Log of an IRC channel, with lines such as \"[11:22] <nick> text\" and \"=== nick [host] has joined #channel\"."`
	URL    string `name:"url" placeholder:"URL" help:"WebSocket URL of the server. Default: from the configuration."`
	Tenant string `placeholder:"NAME" help:"Tenant for the simulated users. Default: the only configured tenant."`
	Limit  int    `placeholder:"N" help:"Stop after N messages."`
}

// Help returns the detailed help for `kith feed`.
func (FeedCmd) Help() string {
	return "Examples:\n\n  kith feed ubuntu.log --limit 1000\n\n" +
		"Users join, leave and send messages as recorded in the log, one message at a time. The group's history is " +
		"then compared with the log, and the exit code is 1 if they differ.\n\n" +
		"Run this command on the server's machine, because it needs the server's keys to issue tokens. The tenant must " +
		"use a profile without rate limits: kith serve --set tenants.demo.profile=bench."
}

// Run implements `kith feed`.
func (c *FeedCmd) Run() error {
	cfg, err := config.Load(c.Flags, os.Environ())
	if err != nil {
		return err
	}
	if c.URL == "" {
		c.URL = cfg.URLOf("ws", config.OnThisMachine(cfg.Listen.WS)) + wire.SocketPath
	}
	file, err := os.Open(c.Log)
	if err != nil {
		return err
	}
	f := &logReplay{
		cmd:     c,
		tokens:  newSigner(cfg),
		out:     os.Stdout,
		present: map[string]*client.Client{},
		people:  map[string]bool{},
		run:     fmt.Sprint(time.Now().UnixNano()),
	}
	defer f.disconnect()
	if err := f.create(); err != nil {
		return errors.Join(err, file.Close())
	}
	f.strange, err = irc.Read(file, f.line)
	if errors.Is(err, errLimitReached) {
		err = nil
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	f.progress(true)
	return f.compare()
}

const (
	// callTimeout is the timeout for each API call.
	callTimeout = 30 * time.Second
	// feedOwner is the user who creates the group.
	feedOwner = "irc-log"
	// feedPage is the page size for reading the history.
	feedPage = 100
)

// errLimitReached stops the replay when --limit is reached.
var errLimitReached = errors.New("enough")

// logReplay is one replay of an IRC log into a group.
type logReplay struct {
	cmd    *FeedCmd
	tokens signer
	out    io.Writer
	run    string // makes request IDs unique across runs

	owner   *client.Client
	group   uint64
	present map[string]*client.Client // by nick
	people  map[string]bool           // all nicks seen so far
	moves   int                       // number of joins and leaves
	sent    []irc.Line
	strange int // number of unrecognized lines
	shown   time.Time
}

// create connects the owner and creates the group.
func (r *logReplay) create() (err error) {
	if r.owner, err = r.dial(feedOwner); err != nil {
		return err
	}
	name := strings.TrimSuffix(filepath.Base(r.cmd.Log), filepath.Ext(r.cmd.Log))
	reply := &pb.CreateGroupResponse{}
	err = r.call(r.owner, "Groups.Create", &pb.CreateGroupRequest{
		RequestId: "feed-" + r.run, Name: name, JoinRule: pb.JoinRule_OPEN,
	}, reply)
	r.group = reply.ConversationId
	return err
}

func (r *logReplay) dial(user string) (*client.Client, error) {
	token := TokenCmd{Tenant: r.cmd.Tenant, User: user, Device: "feed", TTL: "1h"}
	signed, err := r.tokens.issue(&token, time.Now())
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return client.Dial(ctx, client.Config{URL: r.cmd.URL, Token: signed, App: "kith feed"})
}

func (r *logReplay) call(as *client.Client, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if err := as.Call(ctx, method, req, resp); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	return nil
}

// line replays one join, leave or message.
func (r *logReplay) line(l irc.Line) error {
	switch l.Kind {
	case irc.Joined:
		_, err := r.join(l.Nick)
		return err
	case irc.Left:
		return r.leave(l.Nick)
	}
	speaker, err := r.join(l.Nick)
	if err != nil {
		return err
	}
	req := &pb.SendRequest{
		ConversationId: r.group, RequestId: fmt.Sprintf("%s-%d", r.run, len(r.sent)),
		Content: pb.TextContent(l.MessageText()),
	}
	if err := r.call(speaker, "Messages.Send", req, &pb.SendResponse{}); err != nil {
		return err
	}
	r.sent = append(r.sent, l)
	r.progress(false)
	if r.cmd.Limit > 0 && len(r.sent) >= r.cmd.Limit {
		return errLimitReached
	}
	return nil
}

// join returns nick's client, first connecting it and joining the group if necessary.
func (r *logReplay) join(nick string) (*client.Client, error) {
	if c := r.present[nick]; c != nil {
		return c, nil
	}
	c, err := r.dial(irc.UserID(nick))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", nick, err)
	}
	r.present[nick] = c
	r.people[nick] = true
	r.moves++
	req := &pb.JoinRequest{ConversationId: r.group, RequestId: fmt.Sprintf("%s-join-%d", r.run, r.moves)}
	return c, r.call(c, "Groups.Join", req, &pb.JoinResponse{})
}

// leave removes nick from the group and closes its connection.
func (r *logReplay) leave(nick string) error {
	c := r.present[nick]
	if c == nil {
		return nil // The user joined before the log started and never spoke.
	}
	delete(r.present, nick)
	defer c.Close()
	r.moves++
	req := &pb.LeaveRequest{ConversationId: r.group, RequestId: fmt.Sprintf("%s-leave-%d", r.run, r.moves)}
	return r.call(c, "Groups.Leave", req, &pb.LeaveResponse{})
}

// progress updates the progress line if the output is a terminal.
func (r *logReplay) progress(last bool) {
	if !onTerminal(r.out) {
		return
	}
	if !last && time.Since(r.shown) < progressEvery {
		return
	}
	r.shown = time.Now()
	fmt.Fprintf(r.out, "\r%d messages, %d users online ", len(r.sent), len(r.present))
	if last {
		fmt.Fprint(r.out, "\r\033[K")
	}
}

// compare verifies that the group's history matches the messages sent.
func (r *logReplay) compare() error {
	after := uint64(0)
	n := 0
	for more := true; more; {
		page := &pb.HistoryResponse{}
		req := &pb.HistoryRequest{ConversationId: r.group, Where: &pb.HistoryRequest_After{After: after}, Limit: feedPage}
		if err := r.call(r.owner, "Messages.History", req, page); err != nil {
			return err
		}
		for _, e := range page.Events {
			if err := r.compareMessage(n, e); err != nil {
				return err
			}
			after = e.Seq
			n = n + 1
		}
		more = page.MoreAfter && len(page.Events) > 0
	}
	if n != len(r.sent) {
		return fmt.Errorf("the history has %d messages, the log has %d", n, len(r.sent))
	}
	equals := "the history matches the log"
	if r.strange > 0 {
		equals += fmt.Sprintf(" (skipped %d unrecognized lines)", r.strange)
	}
	_, err := fmt.Fprintf(r.out, "conversation %d: %d messages from %d users; %s\n", r.group, n, len(r.people), equals)
	return err
}

// compareMessage compares the n-th message of the history with the log.
func (r *logReplay) compareMessage(n int, e *pb.Event) error {
	body := &pb.MessageSent{}
	if err := body.UnmarshalVT(e.Body); err != nil {
		return fmt.Errorf("decode message %d: %w", e.Seq, err)
	}
	if n >= len(r.sent) {
		return fmt.Errorf("the history contains message %d, which is not in the log", e.Seq)
	}
	if l := r.sent[n]; e.By != irc.UserID(l.Nick) || body.Content.GetText().GetText() != l.MessageText() {
		return fmt.Errorf("message %d does not match the log line from %s", e.Seq, l.Nick)
	}
	return nil
}

// disconnect closes every connection.
func (r *logReplay) disconnect() {
	for _, c := range r.present {
		c.Close()
	}
	if r.owner != nil {
		r.owner.Close()
	}
}
