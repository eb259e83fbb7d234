package user

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// After a user is erased, the accounts feature keeps their Account row as a temporary tombstone. The
// tombstone causes late calls from devices and in-flight tells to be rejected. It retains the user ID only
// if a webhook needs it.

// DataLocations lists the entities that store data about the user and that no other row of the user refers
// to.
var DataLocations = entity.TableBy[pb.DataLocationKey]()

// AddDataLocation records that the entity to may store rows about this user, so that erasure can find
// them. Every feature that stores such rows must call it, unless another of the user's rows already refers
// to that entity.
func AddDataLocation(tx *entity.Tx, to entity.Ref) {
	if key := dataLocationKey(to); !DataLocations.Has(tx, key) {
		DataLocations.Put(tx, key, &pb.DataLocation{})
	}
}

// RemoveDataLocation records that the entity to no longer stores rows about this user.
func RemoveDataLocation(tx *entity.Tx, to entity.Ref) { DataLocations.Delete(tx, dataLocationKey(to)) }

func dataLocationKey(to entity.Ref) pb.DataLocationKey {
	return pb.DataLocationKey{Entity: pb.Entity{Tenant: uint32(to.Tenant), Kind: to.Kind, Number: to.ID}}
}

// A FileHolder counts a feature's references to one of the user's files from the user's own rows. Erasure deletes those
// rows without releasing the references. Register it with entity.Define, under the feature's name.
type FileHolder func(v entity.Viewer, id uint64, ref string) uint32

// VaultFiles returns the IDs of the user's files that belong to vault items. Register it with entity.Define, as "vault files".
type VaultFiles func(v entity.Viewer) map[uint64]bool

// ErasedID replaces an erased peer's user ID in a dialog. No account can have this ID.
const ErasedID = "(deleted)"

// AddPairDataLocation calls AddDataLocation for the direct conversation of me and other, unless a dialog
// already refers to it.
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

// rejectIfErased rejects all commands for an erased user, except the ones that complete the erasure.
func rejectIfErased(v entity.Viewer, req proto.Message) error {
	if !IsErased(v) {
		return nil
	}
	switch req.(type) {
	case *pb.EraseAccountRequest, *pb.EraseAccountPageRequest, *pb.ReleaseUserIdRequest:
		return nil
	case *pb.UseFileRequest, *pb.ShareOwnFileRequest: // Other users' messages can keep the user's files.
		return nil
	case *pb.ReindexNameRequest: // It removes the user from the name index.
		return nil
	case *pb.ForgetRelationRequest: // Rejecting it would make two erased users exchange this request forever.
		return nil
	}
	if about, ok := req.(interface{ GetBotId() string }); ok && v.Person(about.GetBotId()).Ref() == v.Self() {
		return ErrBotNotFound
	}
	if v.Caller().Key() != "" { // Unauthorized would wrongly suggest that the key is invalid.
		return errUserRecentlyDeleted
	}
	return errOwnAccountDeleted
}

// onLateTell propagates the erasure to an entity that sent a tell to an erased user. This cleans up
// invitations and memberships that raced with the erasure.
func onLateTell(tx *entity.Tx, from entity.Ref) {
	if IsErased(tx) {
		PropagateErasure(tx, from)
	}
}

// PropagateErasure tells the entity by to delete its data about this user.
func PropagateErasure(tx *entity.Tx, by entity.Ref) {
	me := tx.Self().ID
	switch by.Kind {
	case pb.Kind_CONVERSATION:
		tx.Tell(by, &pb.ForgetPersonRequest{User: me})
	case pb.Kind_NAME:
		tx.Tell(by, &pb.ForgetOwnerRequest{User: me})
	case pb.Kind_CASE:
		tx.Tell(by, &pb.ForgetCaseUserRequest{User: me})
	case pb.Kind_USER:
		tx.Tell(by, &pb.ForgetRelationRequest{User: me})
	}
}
