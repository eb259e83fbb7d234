// Package hostcall calls methods for the operator and the server itself, and waits for the replies. The methods may be
// internal.
package hostcall

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
)

// As calls a method of a user's entity.
func As(node *cluster.Node, who entity.Caller, method string, req proto.Message) (proto.Message, error) {
	return On(node, who.Ref(), who, method, req)
}

// On calls a method of any entity.
func On(node *cluster.Node, to entity.Ref, who entity.Caller, method string, req proto.Message) (proto.Message, error) {
	return node.Await(&entity.Call{Method: node.Registry.ByName(method), To: to, Caller: who, Req: req})
}

// Typed calls the method whose request is req, on the entity that req names.
func Typed[Resp proto.Message](node *cluster.Node, by entity.Caller, req proto.Message) (none Resp, err error) {
	call, refused := node.Registry.NewInternalCall(by, req)
	if refused != nil {
		return none, refused
	}
	reply, err := node.Await(call)
	if err != nil {
		return none, err
	}
	return reply.(Resp), nil
}
