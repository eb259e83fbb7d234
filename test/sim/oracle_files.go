package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// unusedFileTTL is how long unsent uploads and unopened view-once files are kept.
const unusedFileTTL = time.Hour

// upload tracks a file created by Files.Begin.
type upload struct {
	by       entity.Caller
	ref      string
	viewOnce bool // sent only as a view-once image
	planned  bool // the remaining upload calls are planned
	unsent   bool // complete, but no send is planned yet
	deleted  bool // by its owner or the scanner
	scanned  bool
}

// A fileModel tracks the durable files, albums and stored objects.
type fileModel struct {
	uploads    []*upload
	unopened   []*entity.Event // new view-once images
	unreported []*entity.Event // new images
	albums     []album
	packs      []stickerPack
	objects    map[string]bool // false once discarded
	// overtaken holds the users whose file expired before the tell that references it arrived. This is
	// tolerated because the simulation can delay a tell by hours, far longer than a real server would.
	overtaken map[entity.Ref]bool
}

// observeStep returns a function that updates the model once the Step is durable. rows must not include
// the Step's writes yet.
func (p *fileModel) observeStep(rows *Model, ref entity.Ref, j *host.Job, out *entity.Outcome) func() {
	late := false
	if j.IsTell() {
		use, ok := j.Tell().Call.Req.(*pb.UseFileRequest)
		late = ok && !use.Ended && !hasFile(rows, ref, use.Id)
	}
	call := j.Call()
	reply := out.Reply
	tells := out.Tells
	events := out.Events
	if out.Err != nil || out.Repeat {
		call = nil
	}
	return func() {
		if late {
			p.overtaken[ref] = true
		}
		for _, t := range tells {
			if req, ok := t.Call.Req.(*pb.RetainBlobRequest); ok {
				p.objects[req.Object] = true
			}
			if _, ok := t.Call.Req.(*pb.DeleteFileRequest); ok { // A sticker pack was taken down.
				p.recordCall(&t.Call, nil)
			}
		}
		for _, e := range events {
			if gone, ok := e.Body.(*pb.ObjectDiscarded); ok {
				p.objects[gone.Object] = false
			}
			if sent, ok := e.Body.(*pb.MessageSent); ok && sent.Content.GetImage() != nil {
				p.unreported = append(p.unreported, e)
			}
			if sent, ok := e.Body.(*pb.MessageSent); ok && sent.Content.GetImage().GetOnce() {
				p.unopened = append(p.unopened, e)
			}
		}
		if call != nil {
			p.recordCall(call, reply)
			p.recordAlbumCall(call, reply)
			p.recordStickerCall(call, reply)
		}
	}
}

func (p *fileModel) recordCall(call *entity.Call, reply proto.Message) {
	deleted, complete, scanned := "", "", ""
	switch req := call.Req.(type) {
	case *pb.BeginFileRequest:
		p.uploads = append(p.uploads, &upload{by: call.Caller, ref: reply.(*pb.BeginFileResponse).Ref, viewOnce: req.Name == "once"})
	case *pb.BeginAttachmentRequest:
		p.uploads = append(p.uploads, &upload{by: call.Caller, ref: reply.(*pb.BeginAttachmentResponse).Ref})
	case *pb.FinishFileRequest:
		complete = req.Ref
	case *pb.DeleteFileRequest:
		deleted = req.Ref
	case *pb.RecordScanRequest:
		scanned = req.Ref
		if req.Refused {
			deleted = req.Ref
		}
	}
	for _, u := range p.uploads {
		u.deleted = u.deleted || u.ref == deleted
		u.unsent = u.unsent || u.ref == complete
		u.scanned = u.scanned || u.ref == scanned
	}
}

var fileTable = proto.GetExtension((&pb.OwnFile{}).ProtoReflect().Descriptor().Options(), pb.E_Table).(*pb.Table).Number

func hasFile(rows *Model, owner entity.Ref, id uint64) bool {
	suffix := binary.BigEndian.AppendUint64([]byte{byte(fileTable)}, id)
	return slices.ContainsFunc(rows.keys, func(key string) bool {
		return bytes.HasSuffix([]byte(key), suffix) && entity.RefOfKey([]byte(key)) == owner
	})
}

// planUpload plans the start of an upload by a member of a random conversation.
func (d *driver) planUpload() {
	if all := d.conversations(); len(all) > 0 {
		d.conv = all[d.w.rng.IntN(len(all))]
		d.planOwn(d.caller(false), &pb.BeginFileRequest{Bytes: 9, Name: d.pick("once", "a.png", "b.png")})
		d.pause()
		d.planEncryptedFile(d.caller(false))
	}
}

// planEncryptedFile plans the internal calls for an encrypted upload, which may be abandoned or deleted.
func (d *driver) planEncryptedFile(who entity.Caller) {
	id := fmt.Sprintf("%016x%016x", d.w.rng.Uint64(), d.w.rng.Uint64())
	server := entity.Caller{Tenant: who.Tenant}
	shard := pb.BlobIndexShard(id)
	d.planOwn(who, &pb.AdmitEncryptedFileRequest{Id: id, Bytes: 9, DeleteToken: "token"})
	d.planOwn(server, &pb.EncryptedFileProgressRequest{Shard: shard, Id: id, Received: 4})
	if !d.oneIn(4) {
		d.planOwn(server, &pb.FinishEncryptedFileRequest{Shard: shard, Id: id, Hash: []byte(id)})
	}
	if d.oneIn(2) {
		d.planOwn(server, &pb.RemoveEncryptedFileRequest{Shard: shard, Id: id, DeleteToken: d.pick("token", "wrong")})
	}
	d.planOwn(server, &pb.FileUsageRequest{Account: who.Number, CheckTenant: true})
}

// planUploadSteps plans the next step for each upload: finishing it, sending it, or opening it if it is
// view-once. It runs at every opportunity, so that files do not expire first.
func (d *driver) planUploadSteps() {
	p := &d.w.check.files
	for _, e := range p.unopened {
		d.conv = d.w.check.oracle.conversations[e.Ref]
		if d.conv != nil {
			d.planOpenViewOnce(e.Seq)
		}
	}
	for _, e := range p.unreported {
		d.conv = d.w.check.oracle.conversations[e.Ref]
		if d.conv != nil && d.oneIn(2) {
			d.planOwn(d.caller(false), &pb.SendReportRequest{ConversationId: e.Ref.ID, Seq: e.Seq, Reason: pb.Case_SEXUAL})
		}
	}
	p.unopened, p.unreported = nil, nil
	d.planAlbumActions()
	d.planStickerActions()
	for _, u := range p.uploads {
		if !u.planned {
			u.planned = true
			d.planFinishUpload(u)
		}
		if u.unsent {
			u.unsent = false
			d.planSendFile(u)
		}
	}
	if len(d.planned) > 0 && !d.oneIn(4) {
		d.pause()
	}
}

// planOpenViewOnce plans calls in which every member opens a view-once image.
func (d *driver) planOpenViewOnce(seq uint64) {
	ref := d.conv.ref
	for _, user := range userIDs {
		if who := entity.UserCaller(ref.Tenant, user, d.pick(devices...)); d.conv.isMember(user) {
			d.planOwn(who, &pb.OpenableRequest{ConversationId: ref.ID, Seq: seq})
			d.planOwn(who, &pb.OpenOnceRequest{ConversationId: ref.ID, Seq: seq})
		}
	}
}

func (d *driver) planFinishUpload(u *upload) {
	d.planOwn(u.by, &pb.FileProgressRequest{Ref: u.ref, Received: 4})
	if d.oneIn(8) {
		return
	}
	d.planOwn(u.by, finishRequest(u.ref, d.pick("one content", "another")))
}

func (d *driver) planSendFile(u *upload) {
	if d.oneIn(2) {
		d.planOwn(u.by, &pb.RecordScanRequest{Ref: u.ref, Refused: d.oneIn(8)})
	}
	for _, t := range d.conversations() {
		if t.ref.Tenant == u.by.Tenant && t.isMember(u.by.User) && !d.oneIn(3) {
			d.planOwn(u.by, &pb.SendRequest{ConversationId: t.ref.ID, Content: u.imageContent(d.text("request_id"))})
			if t.posts.tribe && !u.viewOnce {
				d.planOwn(u.by, &pb.ChangeTribeRequest{ConversationId: t.ref.ID, Cover: &u.ref})
			} else if (t.group || t.channel) && !u.viewOnce {
				d.planOwn(u.by, &pb.ChangeGroupRequest{ConversationId: t.ref.ID, Photo: &u.ref})
			}
		}
	}
	d.planAddToAlbums(u)
	d.planStickerPack(u)
	switch name := "Somebody"; {
	case d.oneIn(4):
		d.planOwn(u.by, &pb.DeleteFileRequest{Ref: u.ref})
	case d.oneIn(3) && !u.viewOnce:
		d.planOwn(u.by, &pb.ChangeProfileRequest{FirstName: &name, Avatar: &u.ref})
	case d.oneIn(2) && !u.viewOnce:
		d.planOwn(u.by, &pb.PutVaultItemRequest{Name: "backup", Ref: u.ref, TtlSeconds: ttlSeconds[d.w.rng.IntN(len(ttlSeconds)-1)]})
		d.planOwn(u.by, &pb.GetVaultItemRequest{Name: "backup"})
	}
}

func (d *driver) planOwn(who entity.Caller, req proto.Message) {
	d.planned = append(d.planned, d.ownCall(who, req))
}

func finishRequest(ref, content string) *pb.FinishFileRequest {
	return &pb.FinishFileRequest{Ref: ref, Hash: []byte(content), Metadata: &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Mime: "image/png", Bytes: 9}}
}

// imageContent returns image content for the file, including the metadata that the server fills in.
func (u *upload) imageContent(caption string) *pb.Content {
	return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: u.ref, Mime: "image/png", Bytes: 9}, Caption: caption, Once: u.viewOnce}}}
}

// latestUpload returns a recent upload, usually by the next caller, or nil.
func (d *driver) latestUpload() *upload {
	for _, u := range slices.Backward(d.w.check.files.uploads) {
		if u.by.Ref() == d.by && !d.oneIn(3) || d.oneIn(32) {
			return u
		}
	}
	return nil
}

// compareFiles waits for unused files to expire. It then checks that exactly the referenced files, and the
// objects that they need, still exist.
func (d *driver) compareFiles() {
	w := d.w
	p := &d.w.check.files
	for _, wait := range []time.Duration{unusedFileTTL, time.Minute, time.Minute, time.Minute} {
		w.advance(wait)
		w.sweep()
		w.settle()
	}
	needed := d.evidenceObjects()
	for _, u := range p.uploads {
		query := func(req proto.Message) entity.Outcome {
			c := d.ownCall(u.by, req)
			return w.reg.Query(w.check.durable, c, w.check.queryEnv(c.To))
		}
		carried := !u.viewOnce && d.isReferenced(u.ref)
		found, _ := query(d.findRequest(u)).Reply.(*pb.LocateFileResponse)
		exists := found != nil || query(&pb.UploadRequest{Ref: u.ref}).Err == nil
		switch {
		case exists && !carried:
			w.fail("file %s of %s is unreferenced but still exists", u.ref, u.by.User)
		case found != nil && !p.objects[found.Object]:
			w.fail("the object of the file %s of %s was discarded", u.ref, u.by.User)
		case found == nil && carried && !u.deleted && !d.diedInQuarantine(u) && !p.overtaken[u.by.Ref()]:
			w.fail("file %s of %s is referenced but was deleted", u.ref, u.by.User)
		}
		needed[found.GetObject()] = true
	}
	for _, object := range slices.Sorted(maps.Keys(p.objects)) {
		if p.objects[object] && !needed[object] {
			w.fail("the object %s is kept, although no file needs it", object)
		}
	}
}

// diedInQuarantine reports whether a file's owner was erased while the file awaited its scan.
func (d *driver) diedInQuarantine(u *upload) bool {
	scans := policy.KeyOf("scanned").Value(d.w.core.Policy(u.by.Tenant)).(bool)
	return scans && !u.scanned && d.w.check.deletions.isErased(u.by.Tenant, u.by.Number)
}

// findRequest returns the query for a file's object, which also works after its owner's erasure.
func (d *driver) findRequest(u *upload) *pb.FindFileRequest {
	req := &pb.FindFileRequest{}
	d.w.reg.Browse(d.w.check.durable, u.by.Ref(), d.w.core.Policy(u.by.Tenant), func(v *entity.View) {
		req.Owner, req.Id = entity.UnsealID(v, "file refs", strings.TrimPrefix(u.ref, "kith-"))
	})
	return req
}

// evidenceObjects returns the objects that cases refer to, and checks that they still exist.
func (d *driver) evidenceObjects() map[string]bool {
	w := d.w
	objects := map[string]bool{}
	for _, key := range w.check.durable.keys {
		file := &pb.EvidenceFile{}
		if table, _ := w.reg.TableOf([]byte(key)); table != "EvidenceFile" || proto.Unmarshal(w.check.durable.rows[key], file) != nil || file.Content == "" {
			continue
		}
		holder := entity.RefOfKey([]byte(key))
		c := d.ownCall(entity.Caller{Tenant: holder.Tenant}, &pb.GetBlobRequest{Shard: pb.BlobIndexShard(file.Content), Content: file.Content})
		blob, _ := w.reg.Query(w.check.durable, c, w.check.queryEnv(c.To)).Reply.(*pb.GetBlobResponse)
		if !w.check.files.objects[blob.GetObject()] {
			w.fail("the object of a file in case %d was discarded", holder.ID)
		}
		objects[blob.GetObject()] = true
	}
	return objects
}

// isReferenced reports whether any message, scheduled message, profile, group photo, tribe cover,
// album or vault item contains ref.
func (d *driver) isReferenced(ref string) bool {
	rows := d.w.check.durable
	return slices.ContainsFunc(rows.keys, func(key string) bool {
		if !bytes.Contains(rows.rows[key], []byte(ref)) {
			return false
		}
		table, _ := d.w.reg.TableOf([]byte(key))
		return table == "ScheduledMessage" || table == "Profile" || table == "OwnStickerPack" ||
			table == "Conversation" || table == "Tribe" || table == "AlbumEntry" || table == "VaultItem" ||
			table == "Log" && entity.RefOfKey([]byte(key)).Kind == pb.Kind_CONVERSATION
	})
}

// writeCanaryFile makes a user send a file named after the canary to all their conversations.
func (d *driver) writeCanaryFile(who entity.Caller) {
	p := &d.w.check.files
	before := len(d.w.check.files.uploads)
	d.submit(who, "Files.Begin", &pb.BeginFileRequest{Bytes: 9, Name: canary})
	d.w.settle()
	if len(p.uploads) == before {
		return
	}
	u := p.uploads[len(p.uploads)-1]
	u.planned = true
	d.submit(who, "Files.Finish", finishRequest(u.ref, canary))
	d.w.settle()
	for _, t := range d.conversations() {
		if t.ref.Tenant == who.Tenant && t.isMember(who.User) {
			document := &pb.Content{Type: &pb.Content_File{File: &pb.File{Media: &pb.Media{Ref: u.ref}}}}
			d.submit(who, "Messages.Send", &pb.SendRequest{ConversationId: t.ref.ID, Content: document})
		}
	}
}
