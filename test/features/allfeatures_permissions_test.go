package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// unrestricted lists, by service, the public commands that need no permission. None of them may let a user start a chat,
// change its members or change a displayed name. Otherwise, set the method's `needs` option.
var unrestricted = map[string]string{
	// These restrict a part of their work: see groups/embedded.txt.
	"BotTokens": "CreateBot Rotate",
	"Groups":    "Change Decline Leave Restrict RevokeLink WithdrawRequest",
	"Mailbox":   "Ack Send",
	"SignIn":    "Finish Refresh Reset SendCode UseLink UsePasskey UseProvider",

	"Accessories":     "Pair Rename Unpair",
	"Accounts":        "CancelDelete Delete Export SetIdleDays StopExport",
	"Ads":             "AddAudience Create Delete Edit Pay Refresh",
	"Ages":            "Declare Report",
	"Agents":          "Approve Disconnect SetChats",
	"Albums":          "Add Caption Change Create Remove",
	"Apps":            "AddCallback Create Delete Link Refresh RemoveCallback ReplayCallbacks RotateSecret Set SetRenewal Subscribe",
	"Assistants":      "Confirm Grant Revoke Stop",
	"Streams":         "Finish Start Write",
	"Bots":            "Delete Press",
	"Browsing":        "Delete Pause Record",
	"Calendars":       "Close Open",
	"Calls":           "Join Leave Servers Signal Stay",
	"Cases":           "Approve Claim Decide Extend MarkRead Move Open Reply",
	"Channels":        "Change View",
	"Comments":        "Open",
	"Consents":        "Give Withdraw",
	"Contacts":        "Forget Import Remove Save",
	"Credentials":     "Add Confirm FindUser NewPasskey Recognize Remove SetPassword SetReset StopNewNumber StopReclaim",
	"DataRights":      "EndRestriction",
	"Developers":      "Set",
	"Devices":         "SignOut",
	"Diagnostics":     "Report",
	"Dialogs":         "MarkUnread SetArchived SetDraft SetHidden SetMuted SetPinned",
	"Directs":         "Accept Clear Decline Open",
	"Discovery":       "ClearFeedback Dismiss Find ListFeedback Recommend SetFeedback",
	"Encounters":      "Forget Report",
	"EncryptedFiles":  "Begin Delete",
	"Encryption":      "Ack",
	"Favourites":      "Set",
	"Files":           "Begin BeginAttachment Delete Link Open",
	"Folders":         "ChangeChats Create Delete Move Update",
	"Friends":         "Accept Decline Remove SetRules Tag Withdraw",
	"Guardians":       "Accept Allow Invite Withdraw",
	"Imports":         "DeleteAuthor",
	"Inline":          "Allow Prepare Query Revoke Thumbnail",
	"Interests":       "Pause",
	"Keys":            "Claim Publish SetIdentity",
	"Live":            "Move Start Stop",
	"Meetups":         "Answer Cancel Change CheckIn Create Move RemoveAttendee",
	"Messages":        "ClearHistory Delete Edit Forward Revoke Send",
	"Modes":           "SetDiscreet SetProtected",
	"Nearby":          "Hide Move SetFilters Show",
	"Notices":         "MarkPeopleSeen MarkSeen",
	"Pages":           "Decline",
	"Payments":        "Begin Checkout Forget SetProvider",
	"PersonalLinks":   "Revoke",
	"Pins":            "Pin Unpin",
	"Places":          "Remove",
	"Polls":           "Close Create Vote",
	"Posts":           "Change View",
	"Premium":         "Refresh SetRenewal Subscribe",
	"Previews":        "Fetch Set SetEnabled",
	"Privacy":         "Block Set SetException Unblock",
	"Push":            "Register SetForeground SetNotifyAll SetSettings Unregister",
	"Reactions":       "React",
	"Receipts":        "MarkDelivered MarkRead SetSharing",
	"Reminders":       "Cancel Set",
	"Reports":         "Send",
	"Rooms":           "Send",
	"Sanctions":       "Appeal Lift",
	"SavedMessages":   "Open",
	"Search":          "ForgetFrequent SetFrequent",
	"ServiceMessages": "Cancel Send SetSettings",
	"Sponsored":       "Get Record SetTopic",
	"Staff":           "Set",
	"Stickers":        "ClearRecent CreatePack DeletePack Install Uninstall UpdatePack",
	"Terms":           "Accept",
	"Threads":         "MarkRead Open SetFollowing",
	"Timers":          "CancelScheduled ChangeScheduled Schedule SetAutoDelete",
	"Translations":    "Transcribe Translate",
	"Typing":          "Type",
	"Vault":           "Delete Put",
}

// permissionFixture is a group that a server key has created for its owner and a member. The stranger shares no chat with them.
type permissionFixture struct {
	*server
	owner entity.Caller
	group uint64
}

func newPermissionFixture(t *testing.T) permissionFixture {
	f := permissionFixture{server: newServer(t), owner: caller(1, "owner")}
	for _, id := range []string{"owner", "member", "stranger"} {
		do[*pb.CreateUserResponse](f.server, backend, "Users.Create", &pb.CreateUserRequest{UserId: id, FirstName: &id})
	}
	// The dev profile has every feature on, so only the permissions can stop a call.
	f.SetLimits(map[string]any{"users_create_chats": false, "users_change_members": false, "users_change_profiles": false})
	f.group = do[*pb.CreateGroupResponse](f.server, entity.KeyCaller(1, "shop", "owner"), "Groups.Create",
		&pb.CreateGroupRequest{Name: "Lesson", UserIds: []string{"member"}}).ConversationId
	return f
}

// request returns a request about the group and a user, with a fake name in all its free text.
func (f permissionFixture) request(m *entity.Method, userID string) proto.Message {
	req := m.New().ProtoReflect()
	fields := req.Descriptor().Fields()
	for i := range fields.Len() {
		fd := fields.Get(i)
		var value any
		switch name := string(fd.Name()); {
		case strings.HasSuffix(name, "conversation_id") && fd.Kind() == protoreflect.Uint64Kind, name == "tribe_id":
			value = f.group
		case fd.Kind() != protoreflect.StringKind:
			continue
		case name == "user_id", name == "user_ids", name == "bot_id":
			value = userID
		case name == "username", name == "source_id", proto.GetExtension(fd.Options(), pb.E_UserText) == pb.TextField_SHARED:
			value = "Support"
		default:
			continue
		}
		if fd.IsList() {
			req.Mutable(fd).List().Append(protoreflect.ValueOf(value))
		} else {
			req.Set(fd, protoreflect.ValueOf(value))
		}
	}
	return req.Interface()
}

// shown returns the chats, members and names that the owner's actions must not change.
func (f permissionFixture) shown() string {
	group := do[*pb.GetGroupResponse](f.server, backend, "Groups.Get", &pb.GetGroupRequest{ConversationId: f.group})
	all := []any{group.Name, group.Announcement, group.Username, group.Details, group.Roles}
	for _, m := range do[*pb.GroupMembersResponse](f.server, backend, "Groups.Members", &pb.GroupMembersRequest{ConversationId: f.group}).Members {
		all = append(all, m.UserId, m.Role, m.Title)
	}
	card := f.card(caller(1, "member"), f.owner, f.group)
	all = append(all, card.FirstName, card.LastName, card.Username, card.Bio, card.Avatar, card.CustomFields, card.Presence.GetStatus())
	return fmt.Sprint(all, len(f.dialogs(caller(1, "member"))), len(f.dialogs(caller(1, "stranger"))), f.CountRows("Invitation"))
}

func TestAllFeatures_UsersNeedPermissions(t *testing.T) {
	t.Parallel()
	f := newPermissionFixture(t)
	want := f.shown()
	for _, m := range f.Registry.PublicMethods() {
		if m.ReadOnly() || m.Internal {
			continue
		}
		service, name, _ := strings.Cut(m.Name, ".")
		isRestricted := len(m.Needs(m.New())) > 0
		if isListed := slices.Contains(strings.Fields(unrestricted[service]), name); isListed == isRestricted {
			t.Errorf("%s must either have the option `needs`, or be listed in `unrestricted`", m.Name)
		}
		if m.Gateway {
			continue
		}
		for _, about := range []string{"stranger", "member"} {
			_, refused := f.Try(f.owner, m.Name, f.request(m, about))
			if isRestricted && (refused == nil || refused.Reason != "server_key_only") {
				t.Errorf("%s about the %s = %v, want server_key_only", m.Name, about, refused)
			}
			if got := f.shown(); got != want {
				t.Fatalf("%s about the %s has changed %s to %s", m.Name, about, want, got)
			}
		}
	}
}

func TestAllFeatures_ServerKeysNeedNoPermissions(t *testing.T) {
	t.Parallel()
	f := newPermissionFixture(t)
	for _, m := range f.Registry.PublicMethods() {
		if len(m.Needs(m.New())) == 0 {
			continue
		}
		for _, key := range []entity.Caller{backend, entity.KeyCaller(1, "shop", "owner")} {
			if _, refused := f.Try(key, m.Name, f.request(m, "stranger")); refused != nil && refused.Reason == "server_key_only" {
				t.Errorf("%s as %q = %v", m.Name, key.User, refused)
			}
		}
	}
}
