package sim

import (
	"strconv"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planImport plans a backend's import, whose batches overlap as they do after an interruption. A member then claims
// a name. The oracle does not model imports, so they run only while it is off, and Verify checks the result.
func (d *driver) planImport() {
	users := d.shuffledUsers()
	t := d.signInCaller(users[0]).Tenant
	key := entity.KeyCaller(t, "shop", "")
	for _, id := range users[:3] {
		d.planOwn(key, &pb.ImportUserRequest{UserId: id})
	}
	d.pause()
	group := d.ownCall(key, &pb.ImportGroupRequest{SourceId: d.pick("a", "b"), Name: "Imported", OwnerId: users[0], MemberIds: users[1:2]})
	d.planned = append(d.planned, group, nil)
	chat := group.To.ID
	var messages []*pb.ImportMessage
	for i, author := range []*pb.ImportAuthor{{Name: "Eve"}, {UserId: users[1]}, {UserId: users[2]}, {Name: "Fay"}} {
		messages = append(messages, &pb.ImportMessage{
			SourceId: strconv.Itoa(i), At: d.w.core.Now().UnixMilli() - 9000 + int64(i), Author: author, Content: pb.TextContent("imported"),
			Reactions: []*pb.ImportReaction{{Emoji: "👍", Count: 2, UserIds: users[:1]}},
		})
	}
	d.planOwn(key, &pb.ImportMessagesRequest{ConversationId: chat, Messages: messages[:2], More: true})
	d.planOwn(key, &pb.ImportMessagesRequest{ConversationId: chat, Messages: messages})
	d.pause()
	d.planOwn(key, &pb.ImportRepliesRequest{ConversationId: chat, Seq: 3, Messages: messages})
	d.pause()
	d.planOwn(key, &pb.FindImportedRequest{ConversationId: chat, SourceIds: []string{"0"}})
	d.planOwn(key, &pb.ListImportedAuthorsRequest{ConversationId: chat})

	claim := &pb.ClaimAuthorRequest{ConversationId: chat}
	decision := &pb.DecideClaimRequest{ConversationId: chat, UserId: users[1], Confirm: true}
	deletion := &pb.DeleteImportedAuthorRequest{ConversationId: chat}
	d.planLate(entity.UserCaller(t, users[1], devices[0]), claim, func() {
		list := d.ownCall(key, &pb.ListImportedAuthorsRequest{ConversationId: chat})
		reply, _ := d.w.reg.Query(d.w.check.durable, list, d.w.check.queryEnv(list.To)).Reply.(*pb.ListImportedAuthorsResponse)
		if authors := reply.GetAuthors(); len(authors) > 0 {
			claim.Author = authors[d.w.rng.IntN(len(authors))].Author
			decision.Author = claim.Author
			deletion.Author = authors[0].Author
		}
	})
	d.planOwn(key, decision)
	if d.oneIn(2) {
		d.planOwn(key, deletion)
	}
}
