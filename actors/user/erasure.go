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

// DataLocations has the entities that know something about the user, if no other row of the user names
// them.
var DataLocations = entity.TableBy[pb.DataLocationKey]()

// AddDataLocation notes that another entity may have rows about the user of this one. Every feature that
// stores such rows elsewhere must call it, unless another row of the user names that entity.
func AddDataLocation(tx *entity.Tx, to entity.Ref) {
	if key := dataLocationKey(to); !DataLocations.Has(tx, key) {
		DataLocations.Put(tx, key, &pb.DataLocation{})
	}
}

func dataLocationKey(to entity.Ref) pb.DataLocationKey {
	return pb.DataLocationKey{Entity: pb.Entity{Tenant: uint32(to.Tenant), Kind: to.Kind, Number: to.ID}}
}

// ErasedID is in a dialog instead of the user id of somebody who was erased. Nobody can have this id.
const ErasedID = "(deleted)"

// AddPairDataLocation is AddDataLocation to the entity of the pair that the user and somebody else are.
func AddPairDataLocation(tx *entity.Tx, me, other string) {
	if pair := tx.DirectNumber(me, other); !Dialogs.Has(tx, pb.DialogKey{Conversation: pair}) {
		AddDataLocation(tx, entity.Conversation(tx.Self().Tenant, pair))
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

// rejectIfErased refuses all commands for an erased person, except those that erase them.
func rejectIfErased(v entity.Viewer, req proto.Message) error {
	if !IsErased(v) {
		return nil
	}
	switch req.(type) {
	case *pb.EraseAccountRequest, *pb.EraseAccountPageRequest, *pb.ReleaseUserIdRequest:
		return nil
	case *pb.ForgetRelationRequest: // A refusal would be answered with the same request, for ever.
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

// onLateTell tells whoever has told something to an erased person to forget them, too. So nothing is left
// of a person who was invited, or became a member, while they were erased.
func onLateTell(tx *entity.Tx, from entity.Ref) {
	if IsErased(tx) {
		PropagateErasure(tx, from)
	}
}

// PropagateErasure tells another entity to forget the user of this one.
func PropagateErasure(tx *entity.Tx, by entity.Ref) {
	me := tx.Self().ID
	switch by.Kind {
	case pb.Kind_CONVERSATION:
		tx.Tell(by, &pb.ForgetPersonRequest{User: me})
	case pb.Kind_NAME:
		tx.Tell(by, &pb.ForgetOwnerRequest{User: me})
	case pb.Kind_USER:
		tx.Tell(by, &pb.ForgetRelationRequest{User: me})
	}
}
