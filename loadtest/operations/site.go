package operations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/gateway/wire"
	"kith.example/loadtest"
)

const (
	// builders is the number of concurrent calls that build a fixture, which lets them share commits.
	builders = 16
	// maxAttempts limits the retries of a call that meets backpressure, and retryPause separates them.
	maxAttempts = 600
	retryPause  = 100 * time.Millisecond
	// ageNotNeeded is the answer to Ages.Declare of an older server, which asks for an age only where it requires one.
	ageNotNeeded = "ages_disabled"
	// maxBodyBytes limits a response that is not a method's reply, such as an export.
	maxBodyBytes = 1 << 30
)

// Callers. Any other caller is a user ID.
const (
	me      = "$me"  // the fixture's user
	newUser = "$new" // the user that createUser made last
	tenant  = ""     // a server key
)

// A site is one of the two servers, with the state of the current fixture.
//
// Its first error is sticky: later calls do nothing and return empty replies, so fixtures need no error handling.
type site struct {
	ctx    context.Context
	server *loadtest.Server
	key    string
	idle   float64 // the server's CPU use without requests, in cores
	users  int     // how many numbered users exist
	serial atomic.Int64

	size int
	vars map[string]string // written only outside of each

	mu  sync.Mutex // guards err
	err error
}

func newSite(ctx context.Context, server *loadtest.Server) (s *site, err error) {
	s = &site{ctx: ctx, server: server}
	if s.key, err = server.CreateKey(ctx, "operations", "read", "write", "users", "sign_in", "system", "moderate"); err != nil {
		return nil, err
	}
	s.measureIdle()
	return s, s.takeError()
}

// build creates the fixture's user and data, and waits until the server has processed them.
func (s *site) build(f fixture, size int) error {
	s.size = size
	s.vars = map[string]string{"me": f.name, "size": strconv.Itoa(size)}
	s.call(tenant, "Imports.User", `user_id: "$me" first_name: "Me"`)
	f.build(s)
	s.settle(metricTells)
	if slices.ContainsFunc(f.ops, func(op operation) bool { return strings.Contains(op.name, "Search") }) {
		s.settle(metricIndexLag)
	}
	return s.takeError()
}

// fail records err, unless it is nil or there is an earlier error.
func (s *site) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
	}
}

func (s *site) failed() bool {
	s.fail(s.ctx.Err())
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err != nil
}

// takeError returns the sticky error and clears it.
func (s *site) takeError() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.err
	s.err = nil
	return err
}

// expand replaces each $name with the fixture's variable, and $unique with a new number.
func (s *site) expand(text string) string {
	return os.Expand(text, func(name string) string {
		if name == "unique" {
			return strconv.FormatInt(s.serial.Add(1), 10)
		}
		value, ok := s.vars[name]
		if !ok {
			s.fail(fmt.Errorf("the fixture has no variable $%s", name))
		}
		return value
	})
}

// each calls do for 0 to n-1, concurrently.
func (s *site) each(n int, do func(i int)) {
	var next atomic.Int64
	var all sync.WaitGroup
	for range builders {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && !s.failed(); i = int(next.Add(1)) - 1 {
				do(i)
			}
		})
	}
	all.Wait()
}

// call calls a method over HTTP. The request is in the protobuf text format, after formatting and expand. call adds
// a request_id, and a limit of pageSize unless the request has one.
func (s *site) call(caller, method, format string, args ...any) reply {
	req, resp, err := messagesOf(method)
	if err == nil {
		err = prototext.Unmarshal([]byte(s.expand(fmt.Sprintf(format, args...))), req.Interface())
	}
	if err != nil {
		s.fail(fmt.Errorf("%s: %w", method, err))
		return emptyReply
	}
	fields := req.Descriptor().Fields()
	if f := fields.ByName("request_id"); f != nil {
		req.Set(f, protoreflect.ValueOfString(s.expand("$unique")))
	}
	if f := fields.ByName("limit"); f != nil && !req.Has(f) {
		req.Set(f, protoreflect.ValueOfUint32(pageSize))
	}
	s.send(s.token(caller), method, req.Interface(), resp.Interface())
	return reply{resp}
}

func (s *site) send(token, method string, req, resp proto.Message) {
	for attempt := 1; !s.failed(); attempt++ {
		err := client.PostProto(s.ctx, s.server.HTTP, token, method, req, resp)
		rejected, ok := errors.AsType[*client.Error](err)
		if err == nil || ok && rejected.Reason == ageNotNeeded {
			return
		}
		if !ok || !rejected.Temporary || attempt == maxAttempts {
			s.fail(fmt.Errorf("%s: %w", method, err))
			return
		}
		time.Sleep(retryPause)
	}
}

func (s *site) token(caller string) string {
	if caller == tenant {
		return s.key
	}
	token, err := s.server.Token(s.expand(caller))
	s.fail(err)
	return token
}

// fetch requests a path outside the native API, and returns the response's body.
func (s *site) fetch(verb, path, token, body string) string {
	req, err := http.NewRequestWithContext(s.ctx, verb, s.server.HTTP+s.expand(path), strings.NewReader(s.expand(body)))
	s.fail(err)
	if s.failed() {
		return ""
	}
	req.Header.Set("Content-Type", "application/json")
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		s.fail(client.Cause(err))
		return ""
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxBodyBytes))
	s.fail(errors.Join(err, resp.Body.Close()))
	if resp.StatusCode != http.StatusOK {
		s.fail(fmt.Errorf("%s returned %s: %.300s", path, resp.Status, text))
	}
	return string(text)
}

// messagesOf returns an empty request and an empty reply of a method, such as "Messages.Send".
func messagesOf(method string) (req, resp protoreflect.Message, err error) {
	api := new(pb.Event).ProtoReflect().Descriptor().ParentFile().Package()
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(api + "." + protoreflect.FullName(method))
	m, ok := found.(protoreflect.MethodDescriptor)
	if !ok {
		return nil, nil, errors.Join(errors.New("no such method"), err)
	}
	in, inErr := protoregistry.GlobalTypes.FindMessageByName(m.Input().FullName())
	out, outErr := protoregistry.GlobalTypes.FindMessageByName(m.Output().FullName())
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, nil, err
	}
	return in.New(), out.New(), nil
}

// A reply is a method's response.
type reply struct{ message protoreflect.Message }

// emptyReply stands for the reply of a call that was not made.
var emptyReply = reply{new(pb.Event).ProtoReflect()}

// get returns a scalar field as text, or "" if the reply has no such field.
func (r reply) get(field string) string {
	if f := r.message.Descriptor().Fields().ByName(protoreflect.Name(field)); f != nil {
		return r.message.Get(f).String()
	}
	return ""
}

// count returns the length of a repeated field, or 0 if the reply has no such field.
func (r reply) count(field string) int {
	if f := r.message.Descriptor().Fields().ByName(protoreflect.Name(field)); f != nil {
		return r.message.Get(f).List().Len()
	}
	return 0
}

// chat returns the reply's conversation as a field of a request.
func (r reply) chat() string { return "conversation_id: " + r.get("conversation_id") }

func (r reply) json() string {
	text, err := wire.AppendJSON(nil, r.message.Interface())
	if err != nil {
		return err.Error()
	}
	return string(text)
}
