package entity

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

var offInEmbedded = map[string]bool{"embedded": false}

// permissions has the policy key and the error of each permission that a method can need.
var permissions = [...]struct {
	key policy.Bool
	err *Error
}{
	pb.Op_CREATE_CHATS: {policy.NewBool("users_create_chats", true, policy.Setting[bool]{Profiles: offInEmbedded,
		About: "lets users and bots start chats of any kind, import them, create bots, and send requests to strangers. If false, only server keys can, " +
			"and users cannot write in secret chats, because the server cannot tell an old one from a new one.",
	}), errServerKeyOnly.With("users_create_chats")},
	pb.Op_CHANGE_MEMBERS: {policy.NewBool("users_change_members", true, policy.Setting[bool]{Profiles: offInEmbedded,
		About: "lets users and bots join, leave and dissolve chats, invite and remove members, create invite links and assign roles. If false, only server keys can.",
	}), errServerKeyOnly.With("users_change_members")},
	pb.Op_CHANGE_PROFILES: {policy.NewBool("users_change_profiles", true, policy.Setting[bool]{Profiles: offInEmbedded,
		About: "lets users and bots change their profile, username and status, member titles, and a chat's name, photo and details. If false, only server keys can. " +
			"With password_sign_up, users still choose a username when they sign up.",
	}), errServerKeyOnly.With("users_change_profiles")},
}

// A need is a permission that a command requires of users.
type need struct {
	permission pb.Op_Permission
	field      protoreflect.FieldDescriptor // if not nil, only requests that set this field need it
}

// RequirePermission returns an error if the policy leaves p to server keys, and the caller is a user or a bot. The kernel
// checks the `needs` option with it, so a handler calls it only for a rule that the option cannot express.
func RequirePermission(v Viewer, p pb.Op_Permission) error {
	if c := v.Caller(); permissions[p].key.Of(v) || c.User == "" || c.Key() != "" || c.Repeated {
		return nil
	}
	return permissions[p].err
}

// UsersMay reports whether the policy gives users the permission p.
func UsersMay(pol policy.Provider, p pb.Op_Permission) bool { return permissions[p].key.Of(pol) }

// Needs returns the permissions that a user needs to call the method with req.
func (m *Method) Needs(req proto.Message) (all []pb.Op_Permission) {
	for _, n := range m.needs {
		if n.field == nil || req.ProtoReflect().Has(n.field) {
			all = append(all, n.permission)
		}
	}
	return all
}

// checkPermissions runs before the hooks and the handler, so its error reveals nothing about the entity.
func (m *Method) checkPermissions(v Viewer, req proto.Message) error {
	for _, p := range m.Needs(req) {
		if err := RequirePermission(v, p); err != nil {
			return err
		}
	}
	return nil
}

// needsOf returns the permissions that a command declares. A command that declares none, but can create a conversation or
// reach a stranger, needs CREATE_CHATS, so that a new feature is denied by default.
func needsOf(op *pb.Op, in protoreflect.MessageDescriptor) (all []need) {
	declared := op.GetNeeds()
	opens := op.GetOn() == pb.Kind_CONVERSATION && (op.GetCreates() || op.GetPair() != "" || op.GetPage()) && !op.GetInternal()
	if len(declared) == 0 && (opens || op.GetLimited() == pb.Op_DENY) {
		declared = []pb.Op_Permission{pb.Op_CREATE_CHATS}
	}
	for _, p := range declared {
		all = append(all, need{permission: p})
	}
	for i := range in.Fields().Len() {
		f := in.Fields().Get(i)
		all = append(all, need{proto.GetExtension(f.Options(), pb.E_Needs).(pb.Op_Permission), f})
	}
	return slices.DeleteFunc(all, func(n need) bool { return n.permission <= pb.Op_NONE })
}
