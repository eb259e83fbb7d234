// Package replay generates activity on a development server by replaying IRC logs, at the original
// pace or faster. Each day becomes a group whose users join, leave, type, send, reply, mention,
// react and read over their own connections.
package replay

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/demo/irc"
)

// A Config configures a replay.
type Config struct {
	// URL is the server's URL, as in client.Config.
	URL string
	// Token issues a connect token for a user.
	Token func(user string) (string, error)
	// Logs are the files to replay, each one day in the format of package irc. Each
	// becomes a group.
	Logs []string
	// Pace is the speed of the replay: 1 is the original speed, 10 is ten times as
	// fast.
	Pace float64
	// Visitors are users who are members of every group from the beginning.
	Visitors []string
	// Seed makes the random reactions repeatable.
	Seed uint64
	// Say, if set, receives status messages.
	Say func(sentence string)
}

const (
	callTimeout = 30 * time.Second
	// maxConnected limits the connections per group. The least recently active user is disconnected, but
	// remains a member.
	maxConnected = 80
	// dialAgain is the pause after a connection error.
	dialAgain = time.Second
	// groupOwner is the user who creates the groups.
	groupOwner = "town"
)

// Run replays the logs concurrently until they end or ctx is canceled. Cancellation is not an error.
func Run(ctx context.Context, cfg Config) error {
	if cfg.Say == nil {
		cfg.Say = func(string) {}
	}
	var streets sync.WaitGroup
	errs := make([]error, len(cfg.Logs))
	for i, log := range cfg.Logs {
		streets.Go(func() {
			s := &dayReplay{Config: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, uint64(i))), connected: map[string]*person{}, members: map[string]bool{}}
			defer s.disconnectAll()
			if err := s.run(ctx, log); err != nil && ctx.Err() == nil {
				errs[i] = fmt.Errorf("%s: %w", filepath.Base(log), err)
			}
		})
	}
	streets.Wait()
	return errors.Join(errs...)
}

// dayReplay replays one day's log in one group.
type dayReplay struct {
	Config
	rng   *rand.Rand
	group uint64

	connected map[string]*person // by nick
	members   map[string]bool    // by nick
	order     []string           // connected nicks, least recently active first
	last      uint64             // seq of the last message
	began     time.Time
	minute    int // minute of the day of the first line; -1 before it
	passed    int // minutes since the first line
	lines     int // lines replayed in the current minute
}

// A person is a connected user.
type person struct {
	*client.Client
	user string
	last uint64 // seq of their last message
}

// run creates the group and replays the log.
func (r *dayReplay) run(ctx context.Context, log string) error {
	name := "#ubuntu " + strings.TrimSuffix(filepath.Base(log), filepath.Ext(log))
	if err := r.createGroup(ctx, name); err != nil {
		return err
	}
	file, err := os.Open(log)
	if err != nil {
		return err
	}
	r.began = time.Now()
	r.minute = -1
	r.Say(fmt.Sprintf("%s is conversation %d", name, r.group))
	_, err = irc.Read(file, func(l irc.Line) error {
		if err := r.wait(ctx, l); err != nil {
			return err
		}
		return r.replayLine(ctx, l)
	})
	if err == nil {
		r.Say(name + ": replay finished")
	}
	return errors.Join(err, file.Close())
}

// createGroup creates the group and makes the visitors join it.
func (r *dayReplay) createGroup(ctx context.Context, name string) error {
	founder, err := r.dial(ctx, groupOwner)
	if err != nil {
		return err
	}
	defer founder.Close()
	made := &pb.CreateGroupResponse{}
	req := &pb.CreateGroupRequest{RequestId: fmt.Sprint(time.Now().UnixNano(), name), Name: name, JoinRule: pb.JoinRule_OPEN}
	if err := call(ctx, founder, "Groups.Create", req, made); err != nil {
		return err
	}
	r.group = made.ConversationId
	for _, user := range r.Visitors {
		visitor, err := r.dial(ctx, user)
		if err != nil {
			return err
		}
		err = call(ctx, visitor, "Groups.Join", &pb.JoinRequest{ConversationId: r.group}, &pb.JoinResponse{})
		visitor.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// wait sleeps until l is due. Log timestamps have one-minute resolution, so lines are spread out within
// each minute.
func (r *dayReplay) wait(ctx context.Context, l irc.Line) error {
	if l.Minute < 0 {
		return ctx.Err()
	}
	if r.minute < 0 {
		r.minute = l.Minute
	}
	const day = 24 * 60
	if passed := (l.Minute - r.minute + day) % day; passed != r.passed {
		r.passed, r.lines = passed, 0
	}
	then := time.Duration(r.passed)*time.Minute + min(time.Duration(r.lines)*lineEvery, time.Minute)
	r.lines++
	at := r.began.Add(time.Duration(float64(then) / r.Pace))
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Until(at)):
		return nil
	}
}

// lineEvery is the interval between lines with the same timestamp. A busy minute has about ten lines.
const lineEvery = 6 * time.Second

// replayLine replays one line. Errors are reported to Say and do not stop the replay.
func (r *dayReplay) replayLine(ctx context.Context, l irc.Line) error {
	var err error
	switch l.Kind {
	case irc.Joined:
		_, err = r.enter(ctx, l.Nick)
	case irc.Left:
		err = r.leave(ctx, l.Nick)
	default:
		err = r.send(ctx, l)
	}
	var refused *client.Error
	switch {
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	case errors.As(err, &refused):
		r.Say(fmt.Sprintf("%s: %s", l.Nick, refused.Msg))
		return nil
	}
	r.Say(fmt.Sprintf("%s: %v", l.Nick, err))
	r.drop(l.Nick) // The user reconnects for their next line.
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(dialAgain):
		return nil
	}
}

// send sends a line as a message, sometimes after a typing indicator, and has another user read it.
func (r *dayReplay) send(ctx context.Context, l irc.Line) error {
	speaker, err := r.enter(ctx, l.Nick)
	if err != nil {
		return err
	}
	if r.rng.IntN(2) == 0 {
		typing := &pb.TypeRequest{ConversationId: r.group}
		if err := call(ctx, speaker.Client, "Typing.Type", typing, &pb.TypeResponse{}); err != nil {
			return err
		}
	}
	text := &pb.Text{Text: l.MessageText()}
	req := &pb.SendRequest{ConversationId: r.group, Content: &pb.Content{Type: &pb.Content_Text{Text: text}}}
	if nick, ok := addressed(l.Text); ok && r.members[nick] {
		text.Entities = []*pb.TextEntity{{Type: "mention", Length: uint32(len(nick)), Value: irc.UserID(nick)}}
		if other := r.connected[nick]; other != nil && other.last != 0 {
			req.Reply = &pb.Reply{Seq: other.last}
		}
	}
	sent := &pb.SendResponse{}
	if err := call(ctx, speaker.Client, "Messages.Send", req, sent); err != nil {
		return err
	}
	speaker.last, r.last = sent.Seq, sent.Seq
	return r.takeIn(ctx, l.Nick)
}

// addressed returns the nick that a line is addressed to: "nick: text".
func addressed(text string) (nick string, ok bool) {
	nick, _, ok = strings.Cut(text, ":")
	if !ok {
		nick, _, ok = strings.Cut(text, ",")
	}
	plain := !strings.ContainsFunc(nick, func(r rune) bool { return r <= ' ' || r > '~' })
	return nick, ok && nick != "" && plain
}

var reactions = [...]string{"👍", "😂", "❤️", "🎉", "😮", "🙏"}

// takeIn has a random user read the last message and occasionally react to it.
func (r *dayReplay) takeIn(ctx context.Context, author string) error {
	nick := r.order[r.rng.IntN(len(r.order))]
	reader := r.connected[nick]
	if nick == author || reader == nil {
		return nil
	}
	read := &pb.MarkReadRequest{ConversationId: r.group, Seq: r.last}
	if err := call(ctx, reader.Client, "Receipts.MarkRead", read, &pb.MarkReadResponse{}); err != nil {
		return err
	}
	if r.rng.IntN(8) != 0 {
		return nil
	}
	react := &pb.ReactRequest{ConversationId: r.group, Seq: r.last, Emoji: []string{reactions[r.rng.IntN(len(reactions))]}}
	return call(ctx, reader.Client, "Reactions.React", react, &pb.ReactResponse{})
}
