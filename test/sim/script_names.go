package sim

import (
	"strconv"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

// bindName saves the ID, token or file ref in a reply under the name in the as argument.
func (s *Server) bindName(d *datadriven.TestData, reply proto.Message) {
	arg, ok := d.Arg("as")
	if !ok || reply == nil {
		return
	}
	if made, is := reply.(*pb.CreateInviteLinkResponse); is {
		reply = made.Link
	}
	if begun, is := reply.(*pb.BeginPaymentResponse); is {
		reply = begun.Order
	}
	if joined, is := reply.(*pb.JoinCallResponse); is {
		reply = joined.Call
	}
	name := "$" + arg.Vals[0]
	m := reply.ProtoReflect()
	for _, field := range []protoreflect.Name{
		"conversation_id", "call_id", "campaign_id", "case_id", "cases", "sanctions", "token", "order_id", "pack_id", "query_id", "ref", "agent_id",
	} {
		switch fd := m.Descriptor().Fields().ByName(field); {
		case fd == nil || !m.Has(fd):
		case fd.IsList():
			first := m.Get(fd).List().Get(0).Message()
			s.bindNumber(name, first.Get(first.Descriptor().Fields().ByName("id")).Uint())
		case fd.Kind() == protoreflect.StringKind:
			s.names[name] = m.Get(fd).String()
			s.print.tokens[m.Get(fd).String()] = name
		default:
			s.bindNumber(name, m.Get(fd).Uint())
		}
	}
}

// Named returns the value that a script has saved under a name such as "$group".
func (s *Server) Named(name string) string { return s.names[name] }

func (s *Server) bindNumber(name string, n uint64) {
	s.names[name] = strconv.FormatUint(n, 10)
	s.print.conversations[n] = name
}
