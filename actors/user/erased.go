package user

import (
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/mutant"
	"kith/actors/pb"
)

// Of an erased person only the row of their account is left for some time. It has their user id only
// for a webhook. It refuses everything that still comes for them: calls of their devices, and tells
// that were on their way. The feature accounts writes it.

// Traces has the entities that know something about the user, if no other row of the user names
// them.
var Traces = entity.TableBy[pb.TraceKey]()

// Leads notes that another entity may have rows about the user of this one. Every feature that
// stores such rows elsewhere must call it, unless another row of the user names that entity.
func Leads(tx *entity.Tx, to entity.Ref) {
	if key := traceKey(to); !Traces.Has(tx, key) {
		Traces.Put(tx, key, &pb.Trace{})
	}
}

func traceKey(to entity.Ref) pb.TraceKey {
	return pb.TraceKey{Entity: pb.Entity{Tenant: uint32(to.Tenant), Kind: to.Kind, Number: to.ID}}
}

// Erased is in a dialog instead of the user id of somebody who was erased. Nobody can have this id.
const Erased = "(deleted)"

// LeadsToPair is Leads to the entity of the pair that the user and somebody else are.
func LeadsToPair(tx *entity.Tx, me, other string) {
	if pair := tx.DirectNumber(me, other); !Dialogs.Has(tx, pb.DialogKey{Conversation: pair}) {
		Leads(tx, entity.Conversation(tx.Self().Tenant, pair))
	}
}

// IsErased reports whether the user was erased.
func IsErased(v entity.Viewer) bool {
	account, _ := Accounts.Get(v)
	return account.GetErasedAt() != 0
}

func errErased() error {
	return entity.Errorf(entity.Unauthorized, "this account was deleted")
}

// gone refuses all commands for an erased person, except those that erase them.
func gone(v entity.Viewer, req proto.Message) error {
	if !IsErased(v) {
		return nil
	}
	switch req.(type) {
	case *pb.EraseAccountRequest, *pb.EraseAccountPageRequest, *pb.FreeAccountRequest:
		return nil
	case *pb.ForgetRelativeRequest: // A refusal would be answered with the same request, for ever.
		return nil
	}
	if tx, ok := v.(*entity.Tx); ok && tx.Mutant(mutant.ErasedReturns) {
		Accounts.Delete(tx)
		return nil
	}
	if v.Caller().Key() != "" { // There is nothing wrong with the key.
		return entity.Errorf(entity.NotFound, "this user was deleted, and their id cannot be used again yet")
	}
	return errErased()
}

// late tells whoever has told something to an erased person to forget them, too. So nothing is left
// of a person who was invited, or became a member, while they were erased.
func late(tx *entity.Tx, from entity.Ref) {
	if IsErased(tx) {
		Forgotten(tx, from)
	}
}

// Forgotten tells another entity to forget the user of this one.
func Forgotten(tx *entity.Tx, by entity.Ref) {
	me := tx.Self().ID
	switch by.Kind {
	case pb.Kind_CONVERSATION:
		tx.Tell(by, &pb.ForgetPersonRequest{User: me})
	case pb.Kind_NAME:
		tx.Tell(by, &pb.ForgetOwnerRequest{User: me})
	case pb.Kind_USER:
		tx.Tell(by, &pb.ForgetRelativeRequest{User: me})
	}
}
