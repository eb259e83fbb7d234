package sim

import (
	"maps"
	"slices"

	"kith.example/actors/pb"
)

// planThread plans replies to a message in a group or channel, followed by a change to who may read them.
func (d *driver) planThread() {
	if !d.choose(slices.DeleteFunc(d.targetsFor("Groups."), func(t *conversationModel) bool { return t.hasPosts() })) {
		return
	}
	d.planThreadIn(d.conv)
}

func (d *driver) planThreadIn(t *conversationModel) {
	roots := slices.DeleteFunc(slices.Sorted(maps.Keys(t.messages)), func(seq uint64) bool { return !t.exists(seq) })
	if len(roots) == 0 {
		return
	}
	chat := t.ref.ID
	root := roots[d.w.rng.IntN(len(roots))]
	thread := d.w.secret.ThreadNumber(t.ref.Tenant, chat, root)
	users := d.shuffledUsers()
	members := slices.DeleteFunc(slices.Clone(users), func(user string) bool { return !t.isMember(user) })
	users = append(members, slices.DeleteFunc(users, t.isMember)...)
	if t.channel {
		d.planOneOf(t.owner(), &pb.ChangeChannelRequest{ConversationId: chat, Comments: new(true)})
	}
	d.planOneOf(t.owner(), &pb.GetThreadRequest{ConversationId: chat, Seq: root})
	d.planOneOf(users[0], &pb.FollowThreadRequest{ConversationId: chat, Seq: root, Following: pb.ThreadItem_FOLLOWED})
	d.pause()
	for _, user := range users[:3] {
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: thread, Content: d.content()})
		d.plan(user, "Messages.Send", &pb.SendRequest{ConversationId: thread, Content: pb.TextContent("reply")})
		d.pause()
	}
	d.planOneOf(users[0],
		&pb.MarkThreadReadRequest{ConversationId: chat, Seq: root, Through: 2},
		&pb.NumberReplyBlockRequest{ConversationId: chat, Root: root})
	d.planOneOf(users[1], &pb.DeleteRequest{ConversationId: chat, Seqs: []uint64{root}}, &pb.ClearHistoryRequest{ConversationId: chat},
		&pb.ListThreadsRequest{ConversationId: chat})
	d.planOneOf(t.owner(), &pb.RemoveRequest{ConversationId: chat, UserId: users[0]}, &pb.RevokeRequest{ConversationId: chat, Seq: root})
	d.pause()
	for _, user := range users {
		d.planOneOf(user, &pb.HistoryRequest{ConversationId: thread})
	}
}
