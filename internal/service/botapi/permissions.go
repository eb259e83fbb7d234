package botapi

import (
	"cmp"

	"kith.example/actors/conversation"
	"kith.example/actors/pb"
)

// permissionParams is ChatPermissions as a bot sends it. The pointers are for fields whose absence matters.
type permissionParams struct {
	Messages   bool  `json:"can_send_messages"`
	Media      bool  `json:"can_send_media_messages"` // an old field that stands for the next four
	Documents  *bool `json:"can_send_documents"`
	Photos     *bool `json:"can_send_photos"`
	Videos     *bool `json:"can_send_videos"`
	VoiceNotes *bool `json:"can_send_voice_notes"`
	Polls      bool  `json:"can_send_polls"`
	Other      bool  `json:"can_send_other_messages"`
	Previews   bool  `json:"can_add_web_page_previews"`
	React      *bool `json:"can_react_to_messages"`
	ChangeInfo bool  `json:"can_change_info"`
	Invite     bool  `json:"can_invite_users"`
	Pin        bool  `json:"can_pin_messages"`
}

// denied returns the rights that p does not grant. Unless independent is set, some permissions imply
// others. See https://core.telegram.org/bots/api#restrictchatmember.
func (p *permissionParams) denied(independent bool) (rights conversation.Rights) {
	allMedia := !independent && (p.Other || p.Previews)
	media := func(allowed *bool) bool { return allMedia || *cmp.Or(allowed, &p.Media) }
	for right, allowed := range map[pb.Right_Kind]bool{
		pb.Right_SEND:        p.Messages || allMedia || !independent && (p.Polls || p.Media),
		pb.Right_SEND_FILES:  media(p.Documents),
		pb.Right_SEND_IMAGES: media(p.Photos),
		pb.Right_SEND_VIDEOS: media(p.Videos),
		pb.Right_SEND_VOICE:  media(p.VoiceNotes),
		pb.Right_SEND_POLLS:  p.Polls,
		pb.Right_SEND_LINKS:  p.Previews,
		pb.Right_REACT:       *cmp.Or(p.React, &p.Messages),
		pb.Right_CHANGE_INFO: p.ChangeInfo,
		pb.Right_INVITE:      p.Invite,
		pb.Right_PIN:         p.Pin,
	} {
		if !allowed {
			rights |= conversation.NewRights(right)
		}
	}
	return rights
}

func renderPermissions(rights conversation.Rights) *ChatPermissions {
	canSend := func(right pb.Right_Kind) bool { return rights.Has(pb.Right_SEND) && rights.Has(right) }
	return &ChatPermissions{
		CanSendMessages:       rights.Has(pb.Right_SEND),
		CanSendAudios:         canSend(pb.Right_SEND_FILES),
		CanSendDocuments:      canSend(pb.Right_SEND_FILES),
		CanSendPhotos:         canSend(pb.Right_SEND_IMAGES),
		CanSendOtherMessages:  canSend(pb.Right_SEND_IMAGES),
		CanSendVideos:         canSend(pb.Right_SEND_VIDEOS),
		CanSendVideoNotes:     canSend(pb.Right_SEND_VIDEOS),
		CanSendVoiceNotes:     canSend(pb.Right_SEND_VOICE),
		CanSendPolls:          canSend(pb.Right_SEND_POLLS),
		CanAddWebPagePreviews: canSend(pb.Right_SEND_LINKS),
		CanReactToMessages:    rights.Has(pb.Right_REACT),
		CanChangeInfo:         rights.Has(pb.Right_CHANGE_INFO),
		CanInviteUsers:        rights.Has(pb.Right_INVITE),
		CanPinMessages:        rights.Has(pb.Right_PIN),
	}
}
