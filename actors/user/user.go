// Package user holds the state and rules that all user features share: accounts, privacy rules,
// ages, consents, devices and daily quotas. [May] makes every privacy decision. The package defines
// no RPCs.
package user

import (
	"iter"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Accounts stores the row that binds the entity to a user ID.
var Accounts = entity.OneRow[pb.Account]()

// CreateUsers controls whether users can be created without a server key.
var CreateUsers = policy.NewBool("create_users", true, policy.Setting[bool]{
	About: "creates a user on sign-up or on their first connection with a valid token. If false, users can be created only with" +
		" a server key (Users.Create)."})

// Claim binds this entity to the user ID subject, if it is not bound yet. It fails if the entity belongs
// to a colliding user ID, or if create_users forbids creating the user. Call it before storing anything
// for a user.
func Claim(tx *entity.Tx, subject string) error {
	account, ok := Accounts.Get(tx)
	switch {
	case ok && account.UserId == subject:
		return nil
	case ok, subject == ErasedID, entity.IsAutomated(subject):
		return errUserIDUnavailable.With(subject)
	case !CreateUsers.Of(tx) && !tx.Caller().IsTenant():
		return errUserNotProvisioned.With(subject)
	}
	Accounts.Put(tx, &pb.Account{
		UserId: subject, ClaimedAt: tx.Now().UnixMilli(),
		MessagesOpenByDefault: !messageRequests.Of(tx), FoundByNumberByDefault: foundByNumber.Of(tx),
	})
	return nil
}

// SignUp creates the user if they do not exist yet, and reports whether it did.
func SignUp(tx *entity.Tx) bool {
	account := Accounts.Edit(tx)
	if account.CreatedAt != 0 {
		return false
	}
	account.CreatedAt = tx.Now().UnixMilli()
	Accounts.Put(tx, account)
	tx.Emit(&pb.UserCreated{})
	return true
}

// CancelDeletion cancels a pending account deletion, unless it is already final.
func CancelDeletion(tx *entity.Tx) {
	if account := Accounts.Edit(tx); account.LeavesAt != 0 && !account.ErasureQueued {
		account.LeavesAt = 0
		Accounts.Put(tx, account)
		tx.CancelTimer(nil, &pb.EraseAccountRequest{})
	}
}

// RequireSelf returns an error if the caller is not the user of this entity.
func RequireSelf(v entity.Viewer) error {
	account, ok := Accounts.Get(v)
	switch me := v.Caller(); {
	case me.Ref() != v.Self():
		return errNotAccountOwner
	case account.GetErasedAt() != 0:
		return errOwnAccountDeleted
	case ok && account.UserId != me.User:
		return errUserIDUnavailable.With(me.User)
	}
	return nil
}

// RequireKnown returns ErrNotFound unless this entity belongs to the user id. The user need not have
// signed in, since receiving a message also claims the entity.
func RequireKnown(v entity.Viewer, id string) error {
	if account, _ := Accounts.Get(v); id == "" || account.GetUserId() != id {
		return ErrNotFound.With(id)
	}
	return nil
}

// RequireOther returns the Caller value for a user ID, which need not exist. It fails if the ID is invalid
// or is the caller's own.
func RequireOther(v entity.Viewer, id string) (entity.Caller, error) {
	switch {
	case !entity.ValidUserID(id):
		return entity.Caller{}, entity.ErrInvalidUserID.With("user_id")
	case id == v.Caller().User:
		return entity.Caller{}, errCannotTargetSelf
	}
	return v.Person(id), nil
}

// TakePeople is like entity.TakePage, but returns only the rows' user IDs.
func TakePeople[K any, M interface {
	proto.Message
	GetUserId() string
}](rows iter.Seq2[K, M], limit int, number func(K) uint64) (ids []string, cursor string) {
	page, cursor := entity.TakePage(rows, limit, number)
	for _, row := range page {
		ids = append(ids, row.GetUserId())
	}
	return ids, cursor
}

// Kind defines the kernel rules for user entities. Only the user's own devices can read the log. Events
// have no author, because they all describe changes to the user.
var Kind = entity.KindRules{
	Number:     entity.SubjectNumber,
	Channel:    "u:",
	ShortLived: true, // A user entity is called when a device connects, and is then mostly idle.
	ReadScope: func(v *entity.View, viewer entity.Caller) entity.ReadScope {
		account, _ := Accounts.Get(v)
		if viewer.Ref() != v.Self() || account.GetUserId() != viewer.User {
			return entity.ReadScope{}
		}
		return entity.FullScope
	},
	Author: func(entity.Viewer, entity.Caller) uint32 { return 0 },
	Name:   func(entity.Viewer, uint32) string { return "" },
	Audience: func(v entity.Viewer) *entity.Audience {
		return &entity.Audience{Users: []uint64{v.Self().ID}}
	},
	CheckErased:   rejectIfErased,
	OnRefusedTell: onLateTell,
	Subscriptions: follows,
}
