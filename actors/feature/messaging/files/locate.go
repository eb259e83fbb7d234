package files

import (
	"cmp"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// locate authorizes a download. It runs on the caller's entity when the download starts, and twice a
// second until it ends. Results are never cached.
func locate(v *entity.View, req *pb.LocateFileRequest) (*pb.LocateFileResponse, error) {
	owner, id := parseRef(v, req.File.GetRef())
	if owner == 0 {
		return nil, errFileNotFound
	}
	if req.File.CaseId != 0 {
		return entity.Ask[*pb.LocateFileResponse](v, &pb.FindEvidenceFileRequest{CaseId: req.File.CaseId, Ref: req.File.Ref})
	}
	name, err := requireVisibleAt(v, req.File, owner)
	if err != nil {
		return nil, err
	}
	found, err := entity.Ask[*pb.LocateFileResponse](v, &pb.FindFileRequest{Owner: owner, Id: id})
	if err != nil {
		return nil, err
	}
	return &pb.LocateFileResponse{Object: found.Object, Key: found.Key, Metadata: found.Metadata, Name: cmp.Or(name, found.Name)}, nil
}

// requireVisibleAt returns an error unless the caller may see the file in the given context. For a
// document attachment, it also returns the file name from the message.
func requireVisibleAt(v *entity.View, at *pb.FilePlace, owner uint64) (name string, err error) {
	switch {
	case v.Caller().IsTenant() && (at.UserId != "" || at.Seq != 0): // A server key cannot read avatars or attachments directly.
		return "", errFileNotFound
	case at.Link != "":
		summary, err := entity.Ask[*pb.InviteSummary](v, conversation.InviteSummaryRequest(at.ConversationId, at.Link))
		if err == nil && summary.Photo != at.Ref {
			err = errFileNotFound
		}
		return "", err
	case at.UserId != "":
		card := user.Cards(v, []user.CardQuery{{UserID: at.UserId, Via: at.ConversationId}})[0]
		if card.Err != nil {
			return "", card.Err
		}
		if entity.UserNumber(v.Self().Tenant, at.UserId) != owner || card.Reply.Avatar != at.Ref && !isQuestionImage(v, at) {
			return "", errFileNotFound
		}
	case at.ConversationId != 0 && at.Seq == 0:
		shown, err := entity.Ask[*pb.MayFetchTribeFileResponse](v, &pb.MayFetchTribeFileRequest{ConversationId: at.ConversationId, Ref: at.Ref})
		if err == nil && !shown.Yes {
			err = errFileNotFound
		}
		return "", err
	case at.ConversationId != 0:
		carried, err := entity.Ask[*pb.CheckAttachmentResponse](v, &pb.CheckAttachmentRequest{ConversationId: at.ConversationId, Seq: at.Seq, Ref: at.Ref})
		return carried.GetName(), err
	case v.Caller().IsApp() && !v.Caller().IsTenant() && conversation.BackendReadsMessages.Of(v): // Only acting as a user requires the read scope.
	case owner != v.Self().ID && conversation.FindSticker(v, at.Ref) == nil:
		return "", errFileNotFound
	}
	return "", nil
}

func checkAttachment(v *entity.View, req *pb.CheckAttachmentRequest) (*pb.CheckAttachmentResponse, error) {
	me, message, err := conversation.MessageForDownload(v, req.Seq)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked && !conversation.InAlbum(v, req.Seq, req.Ref):
		return nil, conversation.ErrRevoked.With(req.Seq)
	case !slices.Contains(conversation.Files(message.Content), req.Ref) && !conversation.InAlbum(v, req.Seq, req.Ref):
		return nil, errFileNotFound
	case message.Content.GetImage().GetOnce():
		if err := requireOpen(v, req.Seq, me); err != nil {
			return nil, err
		}
	}
	published := conversation.HidesMembers(v) || conversation.HasPerReaderVisibility(v) && !conversation.IsGroupThread(v) ||
		conversation.Of(v).Username != "" && req.Seq >= conversation.Of(v).PublicFrom
	return &pb.CheckAttachmentResponse{Name: message.Content.GetFile().GetName(), Published: published}, nil
}

// find runs on the file's owner. It assumes that the caller's access has already been checked.
func find(v *entity.View, req *pb.FindFileRequest) (*pb.LocateFileResponse, error) {
	f, ok := user.Files.Get(v, pb.OwnFileKey{Id: req.Id})
	mine := v.Caller().Number == req.Owner
	switch {
	case !ok:
		return locateOrphan(v, refOf(v, req.Owner, req.Id))
	case f.State == pb.OwnFile_UPLOADING:
		return nil, errUploadIncomplete
	case f.State == pb.OwnFile_REFUSED:
		return nil, errFileRejected
	case awaitsScan(v, f) && !mine:
		return nil, errFileScanPending
	}
	index, err := entity.Ask[*pb.GetBlobResponse](v, &pb.GetBlobRequest{Shard: pb.BlobIndexShard(f.Content), Content: f.Content})
	if err != nil {
		return nil, err
	}
	resp := &pb.LocateFileResponse{Object: index.Object, Key: index.Key, Metadata: f.Metadata}
	if resp.Object == "" { // RetainBlob has not reached the index yet.
		resp.Object = objectOf(v, refOf(v, req.Owner, req.Id))
		resp.Key = f.Key
	}
	if mine {
		resp.Name = f.Name
	}
	return resp, nil
}
