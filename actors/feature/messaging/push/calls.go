package push

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// A conversation's calls share one notification. Its PushNotice counts the calls in its seq fields. It uses the
// ordinary queue, to share its consent, retries and retractions.

// ringPost is the PushNotice.Post value for calls. It has no seq, and matches no activity notice.
const ringPost = 1 << 63

// ringRetractionTTL outlasts the ringing. A device that is offline for longer stops at the expiry time.
const ringRetractionTTL = time.Minute

// onCallStarted rings on all devices, except for a browser in the foreground, whose page rings.
func onCallStarted(tx *entity.Tx, call *pb.CallStarted) error {
	active, _ := foreground.Get(tx)
	change(tx, devices(tx), func(d device) bool {
		tag := &pb.PushNotice{ConversationId: call.ConversationId, Post: ringPost}
		previous := d.find(tag).GetThrough()
		n := d.with(tag, previous, previous+1)
		n.Ring = &pb.PushRing{CallId: call.CallId, Video: call.Video, ExpiresAt: call.ExpiresAt}
		n.NotBefore = 0
		d.markPending(tx, n, d.token.Provider == pb.PushAddress_WEB_PUSH && inForeground(tx) && active.Device == d.id)
		return true
	})
	return nil
}

func onCallRingingStopped(tx *entity.Tx, call *pb.CallRingingStopped) error {
	change(tx, devices(tx), func(d device) bool {
		n := d.find(&pb.PushNotice{ConversationId: call.ConversationId, Post: ringPost})
		if n == nil || n.Ring.CallId != call.CallId {
			return false
		}
		n.Ring = &pb.PushRing{CallId: call.CallId, Answered: call.State == pb.CallParticipant_JOINED}
		n.NotBefore = 0
		d.markPending(tx, n, false)
		return true
	})
	return nil
}

// composeRing returns the notification that starts or stops the ringing, or nil if none is needed.
func composeRing(v *entity.View, n *pb.PushNotice, seen *pb.PushPeekResponse) (out *pb.PushNotification, phrase string, ttl time.Duration) {
	out = &pb.PushNotification{Tag: tag(n), ConversationId: n.ConversationId, CallId: n.Ring.CallId}
	ttl = until(v, n.Ring.ExpiresAt)
	switch rings := ttl >= time.Second && seen != nil && allowsRing(v, n.ConversationId, seen.Type); {
	case rings && n.After < n.Through:
		s, _ := user.PushSettings.Get(v)
		out.Type = "ring"
		out.Video = n.Ring.Video
		out.ExpiresAt = n.Ring.ExpiresAt
		out.Language = s.GetLanguage()
		out.Title = ringTitle(v, n.ConversationId, seen)
		return out, ringPhrase(n.Ring), ttl
	case !rings && (n.Shown != 0 || n.Tried):
		out.Type = "retract"
		return out, stoppedPhrase(n.Ring), ringRetractionTTL
	}
	return nil, "", 0
}

// allowsRing reports whether the user's settings allow a call to be pushed. As in the app, a muted direct
// conversation still rings.
func allowsRing(v entity.Viewer, id uint64, kind pb.Conversation_Type) bool {
	_, unmuted := allows(v, id, kind)
	return !silenced(v, id) && (unmuted || kind == pb.Conversation_DIRECT) && len(user.Requirements(v)) == 0
}

// ringTitle returns the name of the caller or group, unless previews are off.
func ringTitle(v *entity.View, id uint64, seen *pb.PushPeekResponse) string {
	switch {
	case previewOf(v, seen) == pb.PushSettings_NOTHING:
		return ""
	case seen.Type == pb.Conversation_DIRECT:
		dialog, _ := user.Dialogs.Get(v, pb.DialogKey{Conversation: id})
		return nameOf(v, dialog.GetPeer(), id)
	}
	return oneLine(seen.Name, maxNameChars)
}

func ringPhrase(ring *pb.PushRing) string {
	if ring.Video {
		return "Incoming video call"
	}
	return "Incoming voice call"
}

func stoppedPhrase(ring *pb.PushRing) string {
	if ring.Answered {
		return "Call answered"
	}
	return "Call ended"
}
