package sim

import (
	"strings"
	"unicode/utf16"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxAlbums limits the planned albums, because each album triggers another upload.
const maxAlbums = 3

// album tracks an existing album so that the driver can plan uploads and removal requests for it. Random
// calls would rarely produce that sequence.
type album struct {
	in      entity.Ref
	seq     uint64
	by      entity.Caller
	planned bool     // an upload has been planned
	fresh   []uint64 // items with no planned actions yet
}

// recordAlbumCall updates the albums after a successful call.
func (p *fileModel) recordAlbumCall(call *entity.Call, reply proto.Message) {
	switch req := call.Req.(type) {
	case *pb.CreateAlbumRequest:
		p.albums = append(p.albums, album{in: call.To, seq: reply.(*pb.CreateAlbumResponse).Seq, by: call.Caller})
	case *pb.AddToAlbumRequest:
		for i, a := range p.albums {
			if a.in == call.To && a.seq == req.Seq {
				p.albums[i].fresh = append(a.fresh, reply.(*pb.AddToAlbumResponse).ItemIds...)
			}
		}
	}
}

// planAlbumActions plans an upload for each new album, and user actions on each new item.
func (d *driver) planAlbumActions() {
	for i := range d.w.check.files.albums {
		a := &d.w.check.files.albums[i]
		if !a.planned {
			a.planned = true
			d.planOwn(a.by, &pb.BeginFileRequest{Bytes: 9, Name: "a.png"})
		}
		for _, id := range a.fresh {
			for _, user := range userIDs {
				who := entity.UserCaller(a.in.Tenant, user, d.pick(devices...))
				if d.oneIn(2) {
					d.planOwn(who, &pb.SendReportRequest{ConversationId: a.in.ID, Seq: a.seq, ItemId: id, Reason: pb.Case_PRIVACY})
				}
			}
			d.planOwn(a.by, &pb.AlbumItemsRequest{ConversationId: a.in.ID, Seq: a.seq})
			if !d.oneIn(4) {
				d.planOwn(a.by, []proto.Message{
					&pb.RemoveAlbumItemRequest{ConversationId: a.in.ID, Seq: a.seq, ItemId: id},
					&pb.CaptionAlbumItemRequest{ConversationId: a.in.ID, Seq: a.seq, ItemId: id, Caption: d.text("caption")},
					&pb.ChangeAlbumRequest{ConversationId: a.in.ID, Seq: a.seq, CoverId: &id, Title: new(d.text("title"))},
					&pb.GetAlbumRequest{ConversationId: a.in.ID, Seq: a.seq},
					&pb.RevokeRequest{ConversationId: a.in.ID, Seq: a.seq},
				}[d.w.rng.IntN(5)])
			}
		}
		a.fresh = nil
	}
}

// planAddToAlbums plans attempts by a file's owner to add the file to every album in the tenant. It also
// creates albums, up to maxAlbums.
func (d *driver) planAddToAlbums(u *upload) {
	for _, t := range d.conversations() {
		if t.ref.Tenant == u.by.Tenant && t.hasPosts() && t.isMember(u.by.User) && len(d.w.check.files.albums) < maxAlbums {
			req := &pb.CreateAlbumRequest{ConversationId: t.ref.ID, Title: d.text("title"), Shared: t.posts.tribe}
			if !t.posts.tribe || t.posts.visibility == pb.Conversation_PUBLIC { // Lets non-members request removals.
				req.Readers = &pb.Readers{Kind: pb.Readers_PUBLIC}
			}
			if d.oneIn(3) {
				req.About = d.number("seq")
			}
			d.planOwn(u.by, req)
		}
	}
	for _, a := range d.w.check.files.albums {
		if a.in.Tenant == u.by.Tenant && !u.viewOnce {
			item := &pb.Album_Item{Type: &pb.Album_Item_Image{Image: u.imageContent(d.text("caption")).GetImage()}}
			d.planOwn(u.by, &pb.AddToAlbumRequest{ConversationId: a.in.ID, Seq: a.seq, Items: []*pb.Album_Item{item, item}})
		}
	}
}

// albumPost returns the expected content of an album's post.
func albumPost(title string) *pb.Content {
	title = strings.TrimSpace(title)
	all := &pb.TextEntity{Type: "album", Length: uint32(len(utf16.Encode([]rune(title))))}
	return pb.TextContent(title, all)
}
