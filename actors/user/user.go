// Package user holds the state and rules that all user features share: accounts, privacy rules,
// ages, consents, devices and daily quotas. [May] makes every privacy decision. The package defines
// no RPCs.
package user

import (
	"iter"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// Accounts has the row that identifies the user.
var Accounts = entity.OneRow[pb.Account]()

// CreateUsers lets people come by themselves.
var CreateUsers = policy.NewBool("create_users", true, policy.Setting[bool]{
	About: "creates a user when they sign up, or first connect with a valid token. false: only a server key creates users (Users.Create)."})

// Claim assigns this entity to a subject, if it has none yet. It returns an error if the
// entity belongs to another subject with the same number, or if the tenant creates no users.
// It must be called before anything is stored for a user.
func Claim(tx *entity.Tx, subject string) error {
	account, ok := Accounts.Get(tx)
	switch {
	case ok && account.UserId == subject:
		return nil
	case ok, subject == ErasedID, entity.IsAssistant(subject):
		return errIDTaken(subject)
	case !CreateUsers.Of(tx) && !tx.Caller().IsTenant():
		return entity.Errorf(entity.Denied, "there is no user %s", subject)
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

// CancelDeletion takes back the deletion of the account, if one waits.
func CancelDeletion(tx *entity.Tx) {
	if account := Accounts.Edit(tx); account.LeavesAt != 0 {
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
		return entity.Errorf(entity.Denied, "only the user themselves may do that")
	case account.GetErasedAt() != 0:
		return errErased()
	case ok && account.UserId != me.User:
		return errIDTaken(me.User)
	}
	return nil
}

// RequireKnown returns an error unless this entity belongs to the user with an id. They need not have come
// yet: others may have written to them.
func RequireKnown(v entity.Viewer, id string) error {
	if account, _ := Accounts.Get(v); id == "" || account.GetUserId() != id {
		return ErrNotFound.With(id)
	}
	return nil
}

// RequireOther returns the person with a user id, who need not exist. It returns an error if
// that is the caller.
func RequireOther(v entity.Viewer, id string) (entity.Caller, error) {
	switch {
	case !entity.ValidUserID(id):
		return entity.Caller{}, entity.Errorf(entity.Invalid, "user id: %s", entity.UserIDRule)
	case id == v.Caller().User:
		return entity.Caller{}, entity.Errorf(entity.Invalid, "this is your own user id; name somebody else")
	}
	return v.Person(id), nil
}

// TakePeople is entity.TakePage for rows about people, of which only the user ids are needed.
func TakePeople[K any, M interface {
	entity.Message
	GetUserId() string
}](rows iter.Seq2[K, M], limit int, number func(K) uint64) (ids []string, cursor string) {
	page, cursor := entity.TakePage(rows, limit, number)
	for _, row := range page {
		ids = append(ids, row.GetUserId())
	}
	return ids, cursor
}

func errIDTaken(subject string) error {
	return entity.Errorf(entity.Conflict, "the user id %s cannot be used here; choose another", subject)
}

// Kind has the rules for users. Only they can read it, on all their devices. Its
// events have no author, because they say what happened to the user.
var Kind = entity.KindRules{
	Number:     entity.SubjectNumber,
	Channel:    "u:",
	ShortLived: true, // A device calls its user when it connects, and then not for a long time.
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
