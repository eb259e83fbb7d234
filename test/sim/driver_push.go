package sim

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planPushRegistration plans a push token registration, followed by the server calls that start a
// notification. Tokens come from a small pool, so users collide. No push provider responds, which triggers
// reminders.
func (d *driver) planPushRegistration() {
	if !d.choose(d.conversations()) {
		return
	}
	members := slices.DeleteFunc(d.shuffledUsers(), func(user string) bool { return !d.conv.isMember(user) })
	if len(members) == 0 {
		return
	}
	t := d.conv.ref.Tenant
	id := d.conv.ref.ID
	last := d.conv.lastMarked("")
	who := entity.UserCaller(t, members[0], d.pick(devices...))
	address := &pb.PushAddress{
		Provider: pb.PushAddress_WEB_PUSH, Token: "https://push.example/" + d.pick("a", "b"), Auth: "BTBZMqHH6r4Tts7J_aSIgg",
		P256Dh: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
	}
	for _, req := range []proto.Message{
		&pb.ConnectDeviceRequest{IssuedAt: d.w.core.Now().Unix()},
		&pb.GiveConsentRequest{Purpose: "push", Version: 1},
		&pb.RegisterPushRequest{Address: address},
		&pb.SetPushSettingsRequest{Settings: &pb.PushSettings{Off: d.oneIn(8), Language: d.pick("", "ru")}},
		&pb.SetNotifyAllRequest{ConversationId: id, On: d.oneIn(2)},
		&pb.SetForegroundRequest{Foreground: d.oneIn(2)},
		&pb.EnqueuePushRequest{ConversationId: id, News: &pb.PushLogRange{Through: last, Deleted: d.oneIn(2)}},
		nil,
		&pb.ComposePushRequest{DeviceId: who.Device},
	} {
		if req == nil {
			d.pause()
		} else {
			d.planned = append(d.planned, d.ownCall(who, req))
		}
	}
	d.planRevokeMention()
}

// planRevokeMention plans the revocation of a message with a mention in each large conversation.
func (d *driver) planRevokeMention() {
	for _, t := range d.conversations() {
		if seq := t.lastMarked("mention"); t.large && seq != 0 && t.messages[seq].by != "" {
			d.planFor(t.ref.Tenant, t.messages[seq].by, "Messages.Revoke", &pb.RevokeRequest{ConversationId: t.ref.ID, Seq: seq})
		}
	}
}
