package loadtest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/client/transport"
	"kith.example/loadtest/exit"
)

// syncEvents is the number of missed events per chat that the Go SDK requests.
const syncEvents = 50

// A phone connects and syncs as the SDKs do, with one connection at a time. It uses the Go SDK's transport
// instead of package simclient, so that the server also does the same work for TLS and compression.
type phone struct {
	name    string
	token   string
	tls     *tls.Config
	known   map[string]transport.Position // of the user's own channel
	cursor  string                        // the sync token
	conn    *transport.Conn               // nil while offline
	resumed bool                          // whether the last connection resumed a TLS session
}

func newPhone(s *Server, name string) (*phone, error) {
	token, err := s.Token(name)
	if err != nil {
		return nil, err
	}
	p := &phone{name: name, token: token, tls: client.TLS(s.Address)}
	p.tls.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	p.tls.VerifyConnection = func(state tls.ConnectionState) error {
		p.resumed = state.DidResume
		return nil
	}
	return p, nil
}

// connect opens a connection with the callbacks in cfg.
func (p *phone) connect(ctx context.Context, s *Server, cfg transport.Config) (err error) {
	ctx, cancel := context.WithTimeout(ctx, returnTimeout)
	defer cancel()
	cfg.URL = s.URL
	cfg.Token = p.token
	cfg.App = "kith load"
	cfg.TLS = p.tls
	cfg.Known = p.known
	cfg.LazyChannels = true
	cfg.Compression = true
	p.conn, err = transport.Dial(ctx, cfg)
	return p.wrapError("connect", err)
}

// disconnect closes the connection, if any, and waits for its last callback.
func (p *phone) disconnect() {
	if p.conn == nil {
		return
	}
	p.conn.Close()
	<-p.conn.Done()
	own := "u:" + p.name
	p.known = map[string]transport.Position{own: p.conn.Positions()[own]}
	p.conn = nil
}

func (p *phone) call(ctx context.Context, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, returnTimeout)
	defer cancel()
	return p.wrapError(method, p.conn.Call(ctx, method, req, resp))
}

// wrapError adds the user, the operation and an exit code to err, which may be nil.
func (p *phone) wrapError(operation string, err error) error {
	if err == nil {
		return nil
	}
	code := exit.Server
	if _, rejected := errors.AsType[*transport.Error](err); rejected {
		code = exit.Refused
	}
	return exit.Errorf(code, "%s: %s: %w", p.name, operation, err)
}

// sync returns the changes since the previous sync.
func (p *phone) sync(ctx context.Context) (changes []*pb.SyncedDialog, _ error) {
	for more := true; more; {
		page := &pb.SyncResponse{}
		if err := p.call(ctx, "Dialogs.Sync", &pb.SyncRequest{Token: p.cursor, Events: syncEvents, People: true}, page); err != nil {
			return nil, err
		}
		if page.Reset_ {
			return nil, fmt.Errorf("%s: the server did not recognize its own sync token", p.name)
		}
		changes = append(changes, page.Dialogs...)
		p.cursor = page.Token
		more = page.More
	}
	return changes, nil
}

// firstSync returns the last seq of each chat, by ID. Chat lists update asynchronously, so it syncs until it has
// the given number of chats.
func (p *phone) firstSync(ctx context.Context, chats int) (map[uint64]uint64, error) {
	heads := map[uint64]uint64{}
	for deadline := time.Now().Add(returnTimeout); time.Now().Before(deadline); time.Sleep(pollInterval) {
		changes, err := p.sync(ctx)
		for _, change := range changes {
			heads[change.Dialog.GetConversationId()] = change.Through
		}
		if err != nil || len(heads) >= chats {
			return heads, err
		}
	}
	return nil, exit.Errorf(exit.Server, "%s has only %d of %d chats after %v", p.name, len(heads), chats, returnTimeout)
}

// forEach runs a stage that calls do for 0 through count-1, dialingAtOnce at a time.
func (l *load) forEach(ctx context.Context, stage string, count int, do func(ctx context.Context, n int) error) error {
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(dialingAtOnce)
	shown := l.plan.Progress.Stage(stage, count)
	for n := 0; n < count && running.Err() == nil; n++ {
		group.Go(func() error { return do(running, n) })
		shown(n + 1)
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("%s: %w", stage, err)
	}
	return ctx.Err()
}
