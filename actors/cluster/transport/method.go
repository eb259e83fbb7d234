package transport

import (
	"context"
	"path"
	"slices"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/clusterpb"
)

// A Codec converts between a request or response, and its message in control.proto.
type Codec[T any, M proto.Message] struct {
	Encode func(T) M
	Decode func(M) T
}

// A Method is a method of the Control service, with the Go types of its request and response.
type Method[Req, Resp any] struct {
	name string // without the service
	// call calls the method on a connection.
	call func(context.Context, grpc.ClientConnInterface, Req) (Resp, error)
	// serve reads a request with decode, and returns the response of do.
	serve func(decode func(any) error, do func(Req) (Resp, error)) (any, error)
}

// NewMethod binds a method of the generated client, such as clusterpb.ControlClient.Remove, to its codecs.
func NewMethod[Req, Resp, In any, PIn interface {
	*In
	proto.Message
}, Out proto.Message](
	stub func(clusterpb.ControlClient, context.Context, PIn, ...grpc.CallOption) (Out, error),
	request Codec[Req, PIn],
	response Codec[Resp, Out],
) Method[Req, Resp] {
	var named methodNamer
	_, _ = stub(clusterpb.NewControlClient(&named), context.Background(), nil) // methodNamer never fails.
	return Method[Req, Resp]{
		name: named.name,
		call: func(ctx context.Context, conn grpc.ClientConnInterface, q Req) (a Resp, err error) {
			out, err := stub(clusterpb.NewControlClient(conn), ctx, request.Encode(q))
			if err != nil {
				return a, err
			}
			return response.Decode(out), nil
		},
		serve: func(decode func(any) error, do func(Req) (Resp, error)) (any, error) {
			in := PIn(new(In))
			if decode(in) != nil {
				return nil, ErrInvalidPeerRequest
			}
			a, err := do(request.Decode(in))
			if err != nil {
				return nil, err
			}
			return response.Encode(a), nil
		},
	}
}

// methodNamer records which method a generated stub calls.
type methodNamer struct {
	grpc.ClientConnInterface
	name string
}

// Invoke implements grpc.ClientConnInterface.
func (n *methodNamer) Invoke(_ context.Context, method string, _, _ any, _ ...grpc.CallOption) error {
	n.name = path.Base(method)
	return nil
}

// Call runs the method on another node. It gives up after RPCTimeout.
func (m Method[Req, Resp]) Call(ctx context.Context, c *Client, to Address, q Req) (Resp, error) {
	ctx, cancel := context.WithTimeout(ctx, RPCTimeout)
	defer cancel()
	return m.callByContract(ctx, caller{Client: c, to: to}, q)
}

// Handle makes do answer the method's calls.
func (m Method[Req, Resp]) Handle(h *Handlers, do func(Req) (Resp, error)) {
	h.byMethod.Store(m.name, handler(func(decode func(any) error) (any, error) { return m.serve(decode, do) }))
	m.handleJSON(h, do)
}

// Handlers holds a node's handlers of the Control service. The server's parts add theirs as they open, which can be
// after the node has started to listen. The zero value is empty.
type Handlers struct {
	byMethod    sync.Map // from a method's name to its handler
	byProcedure sync.Map // see contract1.go
}

type handler func(decode func(any) error) (response any, err error)

// Register adds the Control service to a server from NewServer.
func (h *Handlers) Register(server *grpc.Server) {
	service := clusterpb.Control_ServiceDesc
	service.Methods = slices.Clone(service.Methods)
	for i, m := range service.Methods {
		info := &grpc.UnaryServerInfo{FullMethod: "/" + service.ServiceName + "/" + m.MethodName}
		service.Methods[i].Handler = func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			return intercept(ctx, nil, info, func(context.Context, any) (any, error) {
				do, ok := h.byMethod.Load(m.MethodName)
				if !ok {
					return nil, ErrClusterNotUpgraded.With(m.MethodName)
				}
				return do.(handler)(decode)
			})
		}
	}
	server.RegisterService(&service, nil)
}
