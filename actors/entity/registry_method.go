package entity

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith.example/actors/pb"
)

// A Method is an RPC with its options and handler. See pb.Op for details of the options.
type Method struct {
	Feature       string
	Name          string  // "Reactions.React"
	On            pb.Kind // the kind of entity that runs it
	Internal      bool    // clients cannot call it
	Frees         bool    // allowed even if the disk is nearly full
	Revokes       bool    // takes away access or data; a restore to an earlier time repeats it
	readOnly      bool
	BudgetExempt  bool          // may store a little even if the caller is over budget
	Pace          time.Duration // minimum interval between a caller's calls to one entity; 0 for no limit
	Urgent        bool          // allowed even if the user's other devices have hit the rate limit
	ReservedBytes int           // bytes of memory that a call may need besides its request
	Yields        bool          // rejected (or delayed, for a timer) while the entity has many pending tells
	Deferrable    bool          // may wait briefly for another command's commit
	Setting       bool          // changes a setting of the caller's account
	Audit         string        // the audit log's action for a call as the tenant, or ""
	Searches      bool          // rate-limited separately from other queries
	Streams       bool          // rate-limited separately from a server key's other calls
	Always        bool          // available over HTTP to users with unmet requirements
	Limited       pb.Op_Limited // restriction for callers with a LIMITED sanction
	Since         uint32        // the Contract version that added it
	Gateway       bool          // handled by the gateway over HTTP, not by an entity
	Open          bool          // requires no token
	AsUser        pb.Op_Scope   // scope that a server key needs to call it as a user
	AsTenant      pb.Op_Scope   // scope needed to call it as the tenant; 0 if not allowed

	ExtraRoundTrips bool // limited by MaxExtraRoundTrips instead of MaxRoundTrips

	before  []func(*Tx, proto.Message) error
	command func(*Tx, proto.Message) (proto.Message, error)
	query   func(*View, proto.Message) (proto.Message, error)

	request       protoreflect.MessageType
	reply         protoreflect.MessageType
	to            protoreflect.FieldDescriptor // field with the target entity's id; nil targets the caller
	pair          protoreflect.FieldDescriptor // field with the other user of a direct conversation
	state         protoreflect.FieldDescriptor // enum field that has an (ends) value, or nil
	post          protoreflect.FieldDescriptor // field with the post whose thread is the target, or nil
	usernameField protoreflect.FieldDescriptor // field that can contain a username, or nil
	externalID    fieldPath                    // field that replaces the other ways to name the target, or nil
	needs         []need                       // permissions that users need for the command
	asTenantSince uint32                       // the Contract version that added AsTenant, or 0
	kind          *KindRules                   // rules of the target entity
	epochs        *epochRules                  // nil if the request has no epoch
	creates       bool
	page          bool // the target is the page of the user in `to`
	perUser       bool
	numeric       bool // the reply has only numeric fields
}

// ReadOnly reports whether the method is a query.
func (m *Method) ReadOnly() bool { return m.readOnly }

// Creates reports whether the method creates the entity that runs it.
func (m *Method) Creates() bool { return m.creates }

// New returns an empty request.
func (m *Method) New() proto.Message { return m.request.New().Interface() }

// NewReply returns an empty reply.
func (m *Method) NewReply() proto.Message { return m.reply.New().Interface() }

// Ends reports whether req ends a state, such as typing, that an earlier request started.
func (m *Method) Ends(req proto.Message) bool {
	return m.state != nil && ends(m.state.Enum().Values().ByNumber(req.ProtoReflect().Get(m.state).Enum()))
}

func ends(v protoreflect.EnumValueDescriptor) bool {
	return v != nil && proto.GetExtension(v.Options(), pb.E_Ends).(bool)
}

// stateOf returns the request's enum field that has a value marked (ends), or nil.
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

// describe builds a Method from an RPC's options, without a handler.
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
		ReservedBytes: int(op.GetReservesKib()) << 10, Yields: op.GetYields(), Searches: op.GetSearches(), ExtraRoundTrips: op.GetExtraRoundTrips(),
		Deferrable: op.GetDeferrable(), Setting: op.GetSetting(), Audit: op.GetAudit(),
		BudgetExempt: op.GetBudgetExempt() || op.GetFrees() || op.GetAlways() || op.GetUrgent(),
		Gateway:      op.GetGateway(), Open: op.GetOpen(), AsUser: cmp.Or(op.GetAsUser(), usual), AsTenant: op.GetAsTenant(),
		usernameField: rpc.Input().Fields().ByName(protoreflect.Name(op.GetUsernameField())),
		Limited:       op.GetLimited(),
		Streams:       op.GetStreams(),
		Revokes:       op.GetRevokes(),
		asTenantSince: op.GetAsTenantSince(),
		creates:       op.GetCreates(), page: op.GetPage(), perUser: op.GetPerUser(), state: stateOf(rpc.Input()), numeric: numeric(rpc.Output()),
	}, op
}

// newMethod binds a handler to its RPC and validates the pair.
func newMethod(feature string, rpc protoreflect.MethodDescriptor, p Part, kinds map[pb.Kind]*KindRules) (*Method, error) {
	m, op := describe(rpc)
	name := m.Name
	readOnly := m.readOnly
	in := rpc.Input()
	m.Feature = feature
	m.command = p.command
	m.query = p.query
	m.kind = kinds[m.On]
	m.request = p.in.ProtoReflect().Type()
	m.reply = p.out.ProtoReflect().Type()
	if op.GetTo() != "" {
		m.to = in.Fields().ByName(protoreflect.Name(op.GetTo()))
		if m.to == nil {
			return nil, fmt.Errorf("%s: %s has no field %q", name, in.Name(), op.GetTo())
		}
	}
	if op.GetPair() != "" {
		m.pair = in.Fields().ByName(protoreflect.Name(op.GetPair()))
		if m.pair == nil || m.pair.Kind() != protoreflect.StringKind {
			return nil, fmt.Errorf("%s: %s has no string field %q", name, in.Name(), op.GetPair())
		}
	}
	if op.GetThread() {
		m.post = in.Fields().ByName("seq")
		if m.post == nil || m.post.Kind() != protoreflect.Uint64Kind || m.to == nil {
			return nil, fmt.Errorf("%s: the thread option requires to and a uint64 field named seq", name)
		}
	}
	retryable := in.Fields().ByName("request_id") != nil
	switch {
	case m.Gateway || m.Open:
		return nil, fmt.Errorf("%s: a method with the gateway or open option must not have a feature handler", name)
	case p.outside != (m.On == pb.Kind_OUTSIDE):
		return nil, fmt.Errorf("%s: on: OUTSIDE and entity.External must be used together", name)
	case m.On == pb.Kind_OUTSIDE && (!m.Internal || !readOnly):
		return nil, fmt.Errorf("%s: an external method must be internal and have option idempotency_level = NO_SIDE_EFFECTS", name)
	case m.On == pb.Kind_KIND_UNSPECIFIED:
		return nil, fmt.Errorf("%s: no (op) option", name)
	case m.kind == nil && m.On != pb.Kind_OUTSIDE:
		return nil, fmt.Errorf("%s: %s has no rules; list entity.Kind(…) in a feature's Parts", name, m.On)
	case rpc.Output() != p.out.ProtoReflect().Descriptor():
		return nil, fmt.Errorf("%s: the handler returns %s, the .proto says %s", name, p.out.ProtoReflect().Descriptor().Name(), rpc.Output().Name())
	case hasMap(in) || hasMap(rpc.Output()):
		return nil, fmt.Errorf("%s: its request or reply has a map, which has no deterministic encoding", name)
	case p.query != nil && !readOnly:
		return nil, fmt.Errorf("%s is a Query, so its rpc needs option idempotency_level = NO_SIDE_EFFECTS", name)
	case p.command != nil && readOnly:
		return nil, fmt.Errorf("%s is a Command, so its rpc must not have option idempotency_level = NO_SIDE_EFFECTS", name)
	case op.GetNoRequestId() && retryable:
		return nil, fmt.Errorf("%s sets no_request_id, so its request must not have a request_id", name)
	case !readOnly && !m.Internal && !retryable && !op.GetNoRequestId():
		return nil, fmt.Errorf("%s: the request of a command needs a request_id", name)
	case m.On != pb.Kind_CONVERSATION && (m.page || m.perUser && m.On != pb.Kind_NAME):
		return nil, fmt.Errorf("%s: the page option requires on: CONVERSATION, and per_user requires CONVERSATION or NAME", name)
	case m.On != pb.Kind_USER && m.On != pb.Kind_NAME && m.to == nil && m.pair == nil && !m.creates && !m.page && !m.perUser && !m.Internal:
		return nil, fmt.Errorf("%s: nothing in the request names the entity", name)
	case m.to != nil && !m.takesText() && m.to.Kind() != protoreflect.Uint64Kind:
		return nil, fmt.Errorf("%s: %s must be a uint64", name, m.to.Name())
	case m.to != nil && m.takesText() && m.to.Kind() != protoreflect.StringKind:
		return nil, fmt.Errorf("%s: %s must be a string", name, m.to.Name())
	}
	var err error
	if m.epochs, err = newEpochRules(m, in); err != nil {
		return nil, err
	}
	if m.externalID, err = parseFieldPath(in, op.GetExternalId()); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if !readOnly {
		m.needs = needsOf(op, in)
	}
	return m, checkSince(name, m.Since)
}

// takesText reports whether `to` is a string from which the entity number is derived. Internal methods can
// pass the number directly instead.
func (m *Method) takesText() bool {
	return m.page || m.creates || m.pair != nil || m.kind.Number != nil && !(m.Internal && m.to.Kind() == protoreflect.Uint64Kind)
}

// methodName returns an RPC's public name, such as "Reactions.React".
func methodName(rpc protoreflect.MethodDescriptor) string {
	return string(rpc.Parent().Name()) + "." + string(rpc.Name())
}

// ProbesUsername reports whether the call could reveal that a username is taken. Input with spaces or
// non-ASCII characters cannot match a username.
func (c *Call) ProbesUsername() bool {
	if c.Method.usernameField == nil {
		return false
	}
	if paged, ok := c.Req.(interface{ GetCursor() string }); ok && paged.GetCursor() != "" {
		return false
	}
	name := strings.ToLower(strings.TrimSpace(c.Req.ProtoReflect().Get(c.Method.usernameField).String())) // Fold case as Name does.
	return !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' })
}

// IsPublic reports whether a client or a server key can call the method.
func (m *Method) IsPublic() bool { return !m.Internal || m.AsTenant != 0 }

// CheckCaller returns an error if this kind of caller may not use the method.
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

// NewCall routes a client's request to its entity. It rejects requests with an invalid target, and methods
// that the caller may not use.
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

// externalRef returns the address of the external server that handles req.
func externalRef(t Tenant, req proto.Message) Ref {
	return Ref{t, pb.Kind_OUTSIDE, hashNumber("outside", 0, string(req.ProtoReflect().Descriptor().FullName()))}
}

// HasSecretTarget reports whether the number of the method's entity derives from the store's Secret.
func (m *Method) HasSecretTarget() bool {
	return m.creates || m.pair != nil || m.perUser || m.page || m.post != nil
}

// target returns the entity that must run c.
func (m *Method) target(c *Call, secret Secret) (Ref, *Error) {
	if id, ok := m.externalID.in(c.Req); ok {
		return m.externalTarget(c, secret, id)
	}
	t := c.Caller.Tenant
	switch {
	case m.creates && m.to != nil:
		return Ref{t, m.On, secret.number("created for source", t, c.Caller.User, c.Req.ProtoReflect().Get(m.to).String())}, nil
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
		first := c.Caller.User
		if m.to != nil {
			first = c.Req.ProtoReflect().Get(m.to).String()
			if !ValidUserID(first) {
				return Ref{}, ErrInvalidUserID.With(m.to.Name())
			}
		}
		return Ref{t, m.On, secret.DirectNumber(t, first, other)}, nil
	case m.perUser:
		service, _, _ := strings.Cut(m.Name, ".")
		return Ref{t, m.On, secret.number("per user", t, service, c.Caller.User)}, nil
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
