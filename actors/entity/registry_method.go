package entity

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith/actors/pb"
)

// A Method is one rpc and the code that answers it.
type Method struct {
	Feature       string
	Name          string  // "Reactions.React"
	On            pb.Kind // the kind of entity that runs it
	Internal      bool    // only entities may call it, by Tell
	Frees         bool    // it is allowed when the disk is nearly full, or the caller is over budget
	readOnly      bool
	Pace          time.Duration // a caller is heard so often by one entity; 0: always
	Urgent        bool          // a device is heard although others of its user ask too often
	ReservedBytes int           // bytes of memory that a call may need besides its request
	Yields        bool          // it is refused, or as a timer put off, while many tells of its entity wait
	Searches      bool          // it has a request limit apart from other queries
	Always        bool          // people who do not meet a requirement may call it over HTTP
	Since         uint32        // the Contract in which it came
	Gateway       bool          // no entity runs it: the gateway answers it, over HTTP
	Open          bool          // it needs no token
	AsUser        pb.Op_Scope   // what a server key needs to call it as a user
	AsTenant      pb.Op_Scope   // and as the tenant; 0: no key can

	before  []func(*Tx, proto.Message) error
	command func(*Tx, proto.Message) (proto.Message, error)
	query   func(*View, proto.Message) (proto.Message, error)

	request       protoreflect.MessageType
	reply         protoreflect.MessageType
	to            protoreflect.FieldDescriptor // names the entity; nil: the caller
	pair          protoreflect.FieldDescriptor // names the other user of a direct
	state         protoreflect.FieldDescriptor // says what begins or ends; nil: nothing does
	post          protoreflect.FieldDescriptor // the entity is the thread of this post; nil: it is none
	usernameField protoreflect.FieldDescriptor // may have a username; nil: none has
	kind          *KindRules                   // of the entity
	creates       bool
	page          bool // the entity is the page of a user, whom `to` names
	numeric       bool // the reply has nothing but numbers
}

// ReadOnly reports whether the method is a query.
func (m *Method) ReadOnly() bool { return m.readOnly }

// New returns an empty request.
func (m *Method) New() proto.Message { return m.request.New().Interface() }

// NewReply returns an empty reply.
func (m *Method) NewReply() proto.Message { return m.reply.New().Interface() }

// Ends reports whether a request ends a state that one before it began.
func (m *Method) Ends(req proto.Message) bool {
	return m.state != nil && ends(m.state.Enum().Values().ByNumber(req.ProtoReflect().Get(m.state).Enum()))
}

func ends(v protoreflect.EnumValueDescriptor) bool {
	return v != nil && proto.GetExtension(v.Options(), pb.E_Ends).(bool)
}

// stateOf finds the field of a request that can end a state.
func stateOf(in protoreflect.MessageDescriptor) protoreflect.FieldDescriptor {
	for i := range in.Fields().Len() {
		f := in.Fields().Get(i)
		for j := 0; f.Kind() == protoreflect.EnumKind && !f.IsList() && j < f.Enum().Values().Len(); j++ {
			if ends(f.Enum().Values().Get(j)) {
				return f
			}
		}
	}
	return nil
}

// describe returns a method as its rpc declares it, without code.
func describe(rpc protoreflect.MethodDescriptor) (*Method, *pb.Op) {
	op, _ := proto.GetExtension(rpc.Options(), pb.E_Op).(*pb.Op)
	readOnly := rpc.Options().(*descriptorpb.MethodOptions).GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS
	usual := pb.Op_WRITE
	if readOnly {
		usual = pb.Op_READ
	}
	return &Method{
		Name: methodName(rpc), On: op.GetOn(), Internal: op.GetInternal(), Frees: op.GetFrees(), readOnly: readOnly,
		Pace: time.Duration(op.GetPaceMs()) * time.Millisecond, Urgent: op.GetUrgent(), Always: op.GetAlways(), Since: op.GetSince(),
		ReservedBytes: int(op.GetReservesKib()) << 10, Yields: op.GetYields(), Searches: op.GetSearches(),
		Gateway: op.GetGateway(), Open: op.GetOpen(), AsUser: cmp.Or(op.GetAsUser(), usual), AsTenant: op.GetAsTenant(),
		usernameField: rpc.Input().Fields().ByName(protoreflect.Name(op.GetUsernameField())),
		creates:       op.GetCreates(), page: op.GetPage(), state: stateOf(rpc.Input()), numeric: numeric(rpc.Output()),
	}, op
}

// newMethod joins a handler to its rpc.
func newMethod(feature string, rpc protoreflect.MethodDescriptor, p Part, kinds map[pb.Kind]*KindRules) (*Method, error) {
	m, op := describe(rpc)
	name, readOnly, in := m.Name, m.readOnly, rpc.Input()
	m.Feature, m.command, m.query, m.kind = feature, p.command, p.query, kinds[m.On]
	m.request, m.reply = p.in.ProtoReflect().Type(), p.out.ProtoReflect().Type()
	if op.GetTo() != "" {
		if m.to = in.Fields().ByName(protoreflect.Name(op.GetTo())); m.to == nil {
			return nil, fmt.Errorf("%s: %s has no field %q", name, in.Name(), op.GetTo())
		}
	}
	if op.GetPair() != "" {
		if m.pair = in.Fields().ByName(protoreflect.Name(op.GetPair())); m.pair == nil || m.pair.Kind() != protoreflect.StringKind {
			return nil, fmt.Errorf("%s: %s has no string field %q", name, in.Name(), op.GetPair())
		}
	}
	if op.GetThread() {
		if m.post = in.Fields().ByName("seq"); m.post == nil || m.post.Kind() != protoreflect.Uint64Kind || m.to == nil {
			return nil, fmt.Errorf("%s: a thread is named by to, and by a uint64 field seq", name)
		}
	}
	retryable := in.Fields().ByName("request_id") != nil
	switch {
	case m.Gateway || m.Open:
		return nil, fmt.Errorf("%s: gateway and open are for methods that the gateway answers, which have no handler in a feature", name)
	case p.outside != (m.On == pb.Kind_OUTSIDE):
		return nil, fmt.Errorf("%s: what is on OUTSIDE is declared by entity.Outside, and nothing else is", name)
	case m.On == pb.Kind_OUTSIDE && (!m.Internal || !readOnly):
		return nil, fmt.Errorf("%s: a question to another server is internal, and needs option idempotency_level = NO_SIDE_EFFECTS", name)
	case m.On == pb.Kind_KIND_UNSPECIFIED:
		return nil, fmt.Errorf("%s: no (op) option", name)
	case m.kind == nil && m.On != pb.Kind_OUTSIDE:
		return nil, fmt.Errorf("%s: %s has no rules; list entity.Kind(…) in a feature's Parts", name, m.On)
	case rpc.Output() != p.out.ProtoReflect().Descriptor():
		return nil, fmt.Errorf("%s: the handler returns %s, the .proto says %s", name, p.out.ProtoReflect().Descriptor().Name(), rpc.Output().Name())
	case hasMap(in) || hasMap(rpc.Output()):
		return nil, fmt.Errorf("%s: its request or reply has a map, which has no order of bytes", name)
	case p.query != nil && !readOnly:
		return nil, fmt.Errorf("%s is a Query, so its rpc needs option idempotency_level = NO_SIDE_EFFECTS", name)
	case p.command != nil && readOnly:
		return nil, fmt.Errorf("%s is a Command, so its rpc must not have option idempotency_level = NO_SIDE_EFFECTS", name)
	case op.GetNoRequestId() && retryable:
		return nil, fmt.Errorf("%s is unnoted, so its request must have no request_id", name)
	case !readOnly && !m.Internal && !retryable && !op.GetNoRequestId():
		return nil, fmt.Errorf("%s: the request of a command needs a request_id", name)
	case m.page && m.On != pb.Kind_CONVERSATION:
		return nil, fmt.Errorf("%s: a page is a CONVERSATION", name)
	case m.On != pb.Kind_USER && m.to == nil && m.pair == nil && !m.creates && !m.page && !m.Internal:
		return nil, fmt.Errorf("%s: nothing in the request names the entity", name)
	case m.to != nil && !m.takesText() && m.to.Kind() != protoreflect.Uint64Kind:
		return nil, fmt.Errorf("%s: %s must be a uint64", name, m.to.Name())
	case m.to != nil && m.takesText() && m.to.Kind() != protoreflect.StringKind:
		return nil, fmt.Errorf("%s: %s must be a string", name, m.to.Name())
	}
	return m, checkSince(name, m.Since)
}

// takesText reports whether `to` is a string, from which the number of the entity is computed.
// Entities may also name each other by their numbers.
func (m *Method) takesText() bool {
	return m.page || m.kind.Number != nil && !(m.Internal && m.to.Kind() == protoreflect.Uint64Kind)
}

// methodName is what clients call an rpc: "Reactions.React".
func methodName(rpc protoreflect.MethodDescriptor) string {
	return string(rpc.Parent().Name()) + "." + string(rpc.Name())
}

// ProbesUsername reports whether the reply to a call shows if somebody has a username. None has spaces, or letters beyond ASCII.
func (c *Call) ProbesUsername() bool {
	if c.Method.usernameField == nil {
		return false
	}
	if paged, ok := c.Req.(interface{ GetCursor() string }); ok && paged.GetCursor() != "" {
		return false
	}
	name := strings.ToLower(strings.TrimSpace(c.Req.ProtoReflect().Get(c.Method.usernameField).String())) // As in Name.
	return !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
}

// IsPublic reports whether anybody outside of the server can call the method.
func (m *Method) IsPublic() bool { return !m.Internal || m.AsTenant != 0 }

// CheckCaller returns an error if the method is not for this kind of caller.
func (m *Method) CheckCaller(caller Caller) *Error {
	switch {
	case !m.IsPublic():
		return ErrMethodNotFound
	case caller.IsTenant() && m.AsTenant == 0:
		return errUserHeaderRequired.With(m.Name)
	case m.Internal && !caller.IsTenant():
		return errServerKeyRequired.With(m.Name)
	}
	return nil
}

// NewCall addresses a client's request to the entity that must run it. It
// refuses what names no entity and what only entities may call.
func (r *Registry) NewCall(m *Method, caller Caller, req proto.Message) (*Call, *Error) {
	if m.Gateway {
		return nil, errHTTPOnly.With(m.Name)
	}
	if err := m.CheckCaller(caller); err != nil {
		return nil, err
	}
	return r.address(m, caller, req)
}

// NewInternalCall is NewCall for a request that the server makes itself. The method may be internal.
func (r *Registry) NewInternalCall(caller Caller, req proto.Message) (*Call, *Error) {
	return r.address(r.byReq[req.ProtoReflect().Descriptor().FullName()], caller, req)
}

func (r *Registry) address(m *Method, caller Caller, req proto.Message) (*Call, *Error) {
	c := &Call{Method: m, Caller: caller, Req: req}
	if q, ok := req.(interface{ GetRequestId() string }); ok && !m.ReadOnly() {
		c.RequestID = q.GetRequestId()
		if c.RequestID != "" && !ValidRequestID(c.RequestID) {
			return nil, ErrFieldInvalid.With("request_id", "must be at most 64 bytes, without zero bytes")
		}
	}
	to, err := m.target(c, r.secret)
	c.To = to
	return c, err
}

// externalRef returns the address of whoever answers a question outside of this server.
func externalRef(t Tenant, req proto.Message) Ref {
	return Ref{t, pb.Kind_OUTSIDE, hashNumber("outside", 0, string(req.ProtoReflect().Descriptor().FullName()))}
}

// target returns the entity that must run c.
func (m *Method) target(c *Call, secret Secret) (Ref, *Error) {
	t := c.Caller.Tenant
	switch {
	case m.creates && c.RequestID == "":
		return Ref{}, ErrFieldRequired.With("request_id")
	case m.creates:
		return Ref{t, m.On, secret.CreatedNumber(t, c.Caller.User, c.Caller.Device, c.RequestID)}, nil
	case m.On == pb.Kind_OUTSIDE:
		return externalRef(t, c.Req), nil
	case m.pair != nil:
		other := c.Req.ProtoReflect().Get(m.pair).String()
		if !ValidUserID(other) {
			return Ref{}, ErrInvalidUserID.With(m.pair.Name())
		}
		return Ref{t, m.On, secret.DirectNumber(t, c.Caller.User, other)}, nil
	case m.page:
		owner := c.Caller.User
		if m.to != nil {
			owner = c.Req.ProtoReflect().Get(m.to).String()
		}
		if !ValidUserID(owner) {
			return Ref{}, ErrInvalidUserID.With(m.to.Name())
		}
		return Ref{t, m.On, secret.PageNumber(t, owner)}, nil
	case m.to == nil && m.On == pb.Kind_NAME:
		return TenantRef(t), nil
	case m.to == nil:
		return c.Caller.Ref(), nil
	case m.takesText():
		id := m.kind.Number(t, c.Req.ProtoReflect().Get(m.to).String())
		if id == 0 {
			return Ref{}, ErrFieldInvalid.With(m.to.Name(), "is not a valid "+strings.ToLower(m.On.String())+" id")
		}
		return Ref{t, m.On, id}, nil
	default:
		id := c.Req.ProtoReflect().Get(m.to).Uint()
		if id == 0 || id >= 1<<NumberBits {
			return Ref{}, ErrFieldInvalid.With(m.to.Name(), fmt.Sprintf("must be a number from 1 to 2^%d - 1", NumberBits))
		}
		if m.post != nil {
			id = secret.ThreadNumber(t, id, c.Req.ProtoReflect().Get(m.post).Uint())
		}
		return Ref{t, m.On, id}, nil
	}
}
