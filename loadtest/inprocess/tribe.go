package inprocess

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/loadtest"
)

const (
	// FewestOnline is the minimum number of online members. It ensures that the comparison group is a
	// large conversation.
	FewestOnline = loadtest.WatchedAbove + 1
	// rounds is the number of times that the message and post measurements alternate, so that noise
	// affects both equally.
	rounds = 3
	// heardInRound is the number of messages or posts fanned out to the online members per round.
	heardInRound = 10
	// pagesRead is the number of requests measured per page type.
	pagesRead = 200
)

// tribeLoad is a running tribe load. Member 0 is the owner. The first members are online, and also
// share a group so that posts can be compared with messages.
type tribeLoad struct {
	*server
	id, group    uint64
	post, thread uint64 // the busy post, written by member 1, and its thread
	conns        []*fakeConn
}

// Tribe measures a large tribe with a busy thread. Its server runs in this process, with simulated sessions.
func Tribe(ctx context.Context, p loadtest.Plan, version string) (*loadtest.Report, error) {
	return onServer(ctx, p, version, func(server *server, report *loadtest.Report) error {
		r := &TribeReport{}
		report.Details = r
		t := &tribeLoad{server: server}
		for _, part := range []func(context.Context, *TribeReport) error{t.create, t.write, t.connect, t.publish, t.discuss, t.read, t.exclude, t.feed} {
			if err := part(ctx, r); err != nil {
				return err
			}
		}
		return nil
	})
}

func (t *tribeLoad) call(member int, req proto.Message) (proto.Message, error) {
	return t.callAs(loadtest.UserName(member), req)
}

func (t *tribeLoad) create(ctx context.Context, r *TribeReport) error {
	founded, err := t.call(0, &pb.CreateTribeRequest{RequestId: "tribe", Name: "Load", Visibility: pb.Conversation_PUBLIC})
	if err != nil {
		return err
	}
	created, err := t.call(0, &pb.CreateGroupRequest{RequestId: "group", Name: "Load", JoinRule: pb.JoinRule_OPEN})
	if err != nil {
		return err
	}
	t.id = founded.(*pb.CreateTribeResponse).ConversationId
	t.group = created.(*pb.CreateGroupResponse).ConversationId
	join := func(conversation uint64, people int) func() error {
		return func() error {
			return t.each(ctx, "joining", callers, people-1, func(n int) error {
				_, err := t.call(n+1, &pb.JoinRequest{ConversationId: conversation})
				return err
			})
		}
	}
	used, err := t.cpuOf(ctx, join(t.id, t.plan.Members))
	r.CPUPerJoin = loadtest.Micros(used) / float64(t.plan.Members)
	if err != nil {
		return err
	}
	_, err = t.cpuOf(ctx, join(t.group, t.plan.Online))
	return err
}

// sendMany sends n messages to a conversation and returns the CPU time per message in µs. done waits for
// their effects, such as fan-out.
func (t *tribeLoad) sendMany(ctx context.Context, what string, to uint64, n int, done func() error) (float64, error) {
	used, err := t.cpuOf(ctx, func() error {
		return errors.Join(t.each(ctx, what, callers, n, func(i int) error { return t.send(i%FewestOnline, to) }), done())
	})
	return loadtest.Micros(used) / float64(n), err
}

func (t *tribeLoad) send(member int, to uint64) error {
	_, err := t.call(member, &pb.SendRequest{ConversationId: to, Content: t.text()})
	return err
}

func (t *tribeLoad) text() *pb.Content {
	return pb.TextContent(strings.Repeat("x", t.plan.Size))
}

// open publishes a post and opens its thread.
func (t *tribeLoad) open() error {
	sent, err := t.call(1, &pb.SendRequest{ConversationId: t.id, Content: pb.TextContent("Discuss.")})
	if err != nil {
		return err
	}
	t.post = sent.(*pb.SendResponse).Seq
	opened, err := t.call(1, &pb.OpenThreadRequest{ConversationId: t.id, Seq: t.post})
	if err == nil {
		t.thread = opened.(*pb.OpenThreadResponse).ConversationId
	}
	return err
}

// write measures messages, posts and comments with no members online.
func (t *tribeLoad) write(ctx context.Context, r *TribeReport) error {
	if err := t.open(); err != nil {
		return err
	}
	for range rounds {
		for _, kind := range []struct {
			name string
			to   uint64
			cpu  *float64
		}{{"messages", t.group, &r.Message.CPU}, {"posts", t.id, &r.Post.CPU}, {"comments", t.thread, &r.CPUPerComment}} {
			used, err := t.sendMany(ctx, kind.name, kind.to, t.plan.Posts/rounds, func() error { return nil })
			*kind.cpu += used / rounds
			if err != nil {
				return err
			}
		}
	}
	return t.open()
}

// connect connects the online members and subscribes them to the tribe, thread and group.
func (t *tribeLoad) connect(ctx context.Context, r *TribeReport) error {
	t.conns = make([]*fakeConn, t.plan.Online)
	used, err := t.cpuOf(ctx, func() error {
		return t.each(ctx, "ramping up", callers/4, len(t.conns), func(n int) (err error) {
			if t.conns[n], err = t.transport.connect(ctx, loadtest.UserName(n)); err != nil {
				return err
			}
			return errors.Join(t.conns[n].subscribe(ctx, t.id), t.conns[n].subscribe(ctx, t.thread), t.conns[n].subscribe(ctx, t.group))
		})
	})
	r.CPUPerSession = loadtest.Micros(used) / float64(len(t.conns))
	return err
}

// publish measures the fan-out of messages and posts, and verifies that each online member receives them
// once.
func (t *tribeLoad) publish(ctx context.Context, r *TribeReport) error {
	sent := int64(0)
	for range rounds {
		for _, kind := range []struct {
			to   uint64
			cost *SendingReport
		}{{t.group, &r.Message}, {t.id, &r.Post}} {
			sent += heardInRound
			used, err := t.sendMany(ctx, "publishing", kind.to, heardInRound, func() error {
				return t.everyConn(ctx, fmt.Sprint(sent, " publications"), func(p *fakeConn) bool { return p.publications.Load() == sent })
			})
			kind.cost.CPUPerReceiver += used / rounds / float64(len(t.conns))
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *tribeLoad) everyConn(ctx context.Context, what string, has func(*fakeConn) bool) error {
	for n, p := range t.conns {
		if err := loadtest.Until(ctx, what+" at "+loadtest.UserName(n), func() bool { return has(p) }); err != nil {
			return err
		}
	}
	return nil
}

// discuss sends comments at the plan's rate and counts the frames that each reader receives.
func (t *tribeLoad) discuss(ctx context.Context, r *TribeReport) (err error) {
	stop, err := profileSelf(t.plan.Profile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	r.Comments = max(1, int(t.plan.Duration.Minutes()*float64(t.plan.Comments)))
	began := time.Now()
	ended := time.Time{}
	used, err := t.cpuOf(ctx, func() error {
		defer func() { ended = time.Now() }()
		written := t.each(ctx, "commenting", callers, r.Comments, func(n int) error {
			due := began.Add(t.plan.Duration * time.Duration(n) / time.Duration(r.Comments))
			return errors.Join(loadtest.Sleep(ctx, time.Until(due)), t.send(t.plan.Members-1-n%t.plan.Members, t.thread))
		})
		return errors.Join(written, t.everyConn(ctx, "a signal", func(p *fakeConn) bool { return p.commented.Load() > 0 }), loadtest.Sleep(ctx, time.Second))
	})
	r.Seconds = ended.Sub(began).Seconds()
	r.Cores = used.Seconds() / r.Seconds
	r.FewestFrames = t.conns[0].commented.Load()
	for _, p := range t.conns {
		r.FewestFrames = min(r.FewestFrames, p.commented.Load())
		r.MostFrames = max(r.MostFrames, p.commented.Load())
	}
	if seconds := time.Since(began).Seconds(); err == nil && float64(r.MostFrames) > seconds+1 {
		return fmt.Errorf("a reader of the thread got %d frames in %.0f seconds", r.MostFrames, seconds)
	}
	return err
}

// read measures the first page of posts and comments, using a different member for each request.
func (t *tribeLoad) read(ctx context.Context, r *TribeReport) (err error) {
	r.PostsPage, err = t.pages(ctx, pagesRead, t.plan.Members, &pb.ListPostsRequest{ConversationId: t.id}, func(reply proto.Message) (int, bool) {
		posts := reply.(*pb.ListPostsResponse).Posts
		return len(posts), len(posts) > 0
	})
	if err != nil {
		return err
	}
	r.CommentsPage, err = t.pages(ctx, pagesRead, t.plan.Members, &pb.ListCommentsRequest{
		ConversationId: t.id,
		Seq:            t.post,
		Order:          pb.ListCommentsRequest_LATEST,
	}, func(reply proto.Message) (int, bool) {
		page := reply.(*pb.ListCommentsResponse)
		return len(page.Comments), int(page.Total) == r.Comments
	})
	return err
}

// exclude measures how quickly a member is unsubscribed from the thread after a ban, a block or leaving,
// and verifies that access is denied.
func (t *tribeLoad) exclude(ctx context.Context, r *TribeReport) error {
	for _, one := range []struct {
		by, who  int
		req      proto.Message
		channels int64 // expected unsubscribes
		took     *float64
	}{
		{0, 2, &pb.RemoveRequest{ConversationId: t.id, UserId: loadtest.UserName(2)}, 2, &r.BanMs},
		{3, 3, &pb.LeaveRequest{ConversationId: t.id}, 2, &r.LeaveMs},
		{1, 4, &pb.BlockRequest{UserId: loadtest.UserName(4)}, 1, &r.BlockMs},
	} {
		began := time.Now()
		if _, err := t.call(one.by, one.req); err != nil {
			return err
		}
		if _, err := t.call(one.who, &pb.ListCommentsRequest{ConversationId: t.id, Seq: t.post}); err == nil || t.send(one.who, t.thread) == nil {
			return fmt.Errorf("%s can still read or write comments after %T", loadtest.UserName(one.who), one.req)
		}
		if err := loadtest.Until(
			ctx,
			"the server to unsubscribe "+loadtest.UserName(one.who),
			func() bool { return t.conns[one.who].ended.Load() == one.channels },
		); err != nil {
			return err
		}
		*one.took = float64(time.Since(began).Microseconds()) / 1000
	}
	return nil
}
