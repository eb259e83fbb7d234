package conversation

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// IsManaged reports whether the conversation has admins who manage its members through the Groups service.
func IsManaged(info *pb.Conversation) bool {
	is := info.GetType()
	return is == pb.Conversation_GROUP || is == pb.Conversation_CHANNEL || is == pb.Conversation_TRIBE
}

// IsDeserted reports whether the last member has gone, which closes a conversation unless the app's backend can add others.
func IsDeserted(info *pb.Conversation) bool { return info.GetMembers() == 0 && !info.GetAppOwned() }

// MergePermissions copies the permissions that are set in change to p.
func MergePermissions(p, change *pb.Permissions) {
	if change == nil {
		return
	}
	for _, set := range []struct{ to, from *pb.Role }{
		{&p.Send, &change.Send}, {&p.Invite, &change.Invite}, {&p.ChangeInfo, &change.ChangeInfo}, {&p.Pin, &change.Pin},
	} {
		if *set.from != pb.Role_ROLE_UNSPECIFIED {
			*set.to = *set.from
		}
	}
	if len(change.Withheld) > 0 {
		p.Withheld = slices.Compact(slices.Sorted(slices.Values(change.Withheld)))
	}
}

// Validate checks the settings of a group or a channel.
func Validate(p *policy.Policy, info *pb.Conversation) error {
	switch {
	case info.Name == "":
		return errChatNameRequired
	case utf8.RuneCountInString(info.Name) > maxNameChars.Of(p):
		return errChatNameTooLong.With(maxNameChars.Of(p))
	case utf8.RuneCountInString(info.Announcement) > maxAnnouncementChars.Of(p):
		return errAnnouncementTooLong.With(maxAnnouncementChars.Of(p))
	case strings.ContainsFunc(info.Name, unicode.IsControl):
		return entity.ErrFieldInvalid.With("name", "must not contain control characters")
	case hasControl(info.Announcement, '\n'):
		return entity.ErrFieldInvalid.With("announcement", "must not contain control characters except newlines")
	case info.SlowModeSeconds > maxSlowModeSeconds:
		return entity.ErrFieldInvalid.With("slow_mode_seconds", "must be at most "+strconv.Itoa(maxSlowModeSeconds))
	case info.SlowModeSeconds != 0 && info.Type != pb.Conversation_GROUP:
		return entity.ErrFieldInvalid.With("slow_mode_seconds", "can be set only in a group")
	case pb.JoinRule_name[int32(info.JoinRule)] == "":
		return entity.ErrFieldInvalid.With("join_rule", "must be INVITED, OPEN or BY_REQUEST")
	case info.Encrypted && !info.HistoryHidden: // New members have no keys for earlier messages.
		return ErrEncryptedChatUnsupported
	case info.Username != "" && (info.HistoryHidden || info.JoinRule == pb.JoinRule_INVITED):
		return errSettingRequiresPrivateChat
	case info.Type == pb.Conversation_CHANNEL && info.Permissions.Send < pb.Role_ADMIN:
		return entity.ErrFieldInvalid.With("permissions.send", "must be ADMIN or OWNER in a channel")
	case slices.ContainsFunc(info.Permissions.Withheld, func(r pb.Right_Kind) bool { return NewRights(r)&defaultRights == 0 }):
		return entity.ErrFieldInvalid.With("permissions.withheld", "can contain only SEND_IMAGES through COMMENT, ORGANISE and ADD_TO_ALBUMS")
	}
	for _, r := range []pb.Role{info.Permissions.Send, info.Permissions.Invite, info.Permissions.ChangeInfo, info.Permissions.Pin} {
		if pb.Role_name[int32(r)] == "" {
			return entity.ErrFieldInvalid.With("permissions", "must use the roles MEMBER, ADMIN or OWNER")
		}
	}
	return nil
}

// hasControl reports whether s has a control character other than allowed.
func hasControl(s string, allowed rune) bool {
	for _, r := range s {
		if unicode.IsControl(r) && r != allowed {
			return true
		}
	}
	return false
}
