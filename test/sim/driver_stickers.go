package sim

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A stickerPack is a new pack that has no planned actions yet.
type stickerPack struct {
	id       string
	creator  entity.Caller
	stickers []*pb.StickerSource
}

func (p *fileModel) recordStickerCall(call *entity.Call, reply proto.Message) {
	if req, ok := call.Req.(*pb.CreateStickerPackRequest); ok {
		p.packs = append(p.packs, stickerPack{reply.(*pb.CreateStickerPackResponse).PackId, call.Caller, req.Stickers})
	}
}

func (d *driver) planStickerPack(u *upload) {
	if !u.viewOnce && d.oneIn(2) {
		d.planOwn(u.by, &pb.CreateStickerPackRequest{Title: "Cats", Stickers: []*pb.StickerSource{{Ref: u.ref}}})
	}
}

// planStickerActions has a random user install and send each new pack. Most packs are then emptied or
// deleted, and compareFiles checks which of their files remain.
func (d *driver) planStickerActions() {
	p := &d.w.check.files
	for _, pack := range p.packs {
		who := entity.UserCaller(pack.creator.Tenant, d.pick(userIDs...), d.pick(devices...))
		d.planOwn(who, &pb.GetStickerPackRequest{PackId: pack.id})
		d.planOwn(who, &pb.InstallStickerPackRequest{PackId: pack.id})
		for _, t := range d.conversations() {
			if len(pack.stickers) > 0 && t.ref.Tenant == who.Tenant && t.isMember(who.User) && who.User != pack.creator.User {
				sticker := &pb.Sticker{Media: &pb.Media{Ref: pack.stickers[0].Ref, Mime: "image/png", Bytes: 9}, Pack: pack.id}
				d.planOwn(who, &pb.SendRequest{ConversationId: t.ref.ID, Content: &pb.Content{Type: &pb.Content_Sticker{Sticker: sticker}}})
			}
		}
		d.pause()
		d.planOwn(who, &pb.ListStickersRequest{})
		switch d.w.rng.IntN(4) {
		case 0:
			d.planOwn(pack.creator, &pb.UpdateStickerPackRequest{PackId: pack.id, Title: "Dogs"})
		case 1:
			d.planOwn(pack.creator, &pb.DeleteStickerPackRequest{PackId: pack.id})
		case 2:
			d.planOwn(entity.KeyCaller(who.Tenant, "shop", ""), &pb.TakeDownStickerPackRequest{PackId: pack.id})
		default:
			d.planOwn(who, &pb.UninstallStickerPackRequest{PackId: pack.id})
			d.planOwn(who, &pb.ClearRecentStickersRequest{})
		}
	}
	p.packs = nil
}
