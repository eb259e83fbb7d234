package files

import (
	"cmp"
	"fmt"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// A case obtains its reference to a blob through three tells:
//
//	case → the file's owner, or the appealed case → blob index → case
//
// Tells are ordered only per pair of entities. On this route, the index counts the new reference before either
// the previous holder or the case can release theirs. The case then charges the uploader.
// The owner's file and visible usage do not change, so the owner cannot tell that it was reported.

var evidenceCharges = entity.TableBy[pb.EvidenceChargeKey]()

// shareOwn waits for a pending scan, so that reviewers never receive a file that the scanner rejects.
func shareOwn(tx *entity.Tx, req *pb.ShareOwnFileRequest) (*pb.ShareFileResponse, error) {
	switch id, f, err := own(tx, req.Ref); {
	case err != nil:
		tx.Tell(orphanShardOf(tx, req.Ref), &pb.ShareOrphanRequest{CaseId: req.CaseId, Ref: req.Ref})
	case f.Content == "": // The file was rejected before the report.
	case awaitsScan(tx, f):
		tx.TellAtAnonymous(fmt.Append(nil, id, req.CaseId), tx.Now().Add(rescanDelay(tx, f)), req)
	default:
		account := cmp.Or(ownerOf(tx), tx.Self().ID)
		tx.Tell(blobIndexOf(tx, f.Content), &pb.ShareBlobRequest{CaseId: req.CaseId, Ref: req.Ref, Content: f.Content, Metadata: f.Metadata, Account: account})
	}
	return &pb.ShareFileResponse{}, nil
}

func shareEvidence(tx *entity.Tx, req *pb.ShareEvidenceFileRequest) (*pb.ShareFileResponse, error) {
	if f, _ := trust.Files.Get(tx, pb.EvidenceFileKey{Ref: req.Ref}); f.GetContent() != "" {
		tx.Tell(blobIndexOf(tx, f.Content), &pb.ShareBlobRequest{
			CaseId:   req.CaseId,
			Ref:      req.Ref,
			Content:  f.Content,
			Metadata: f.Metadata,
			Account:  f.Account,
		})
	} else {
		trust.RequestFile(tx, req.CaseId, req.Ref)
	}
	return &pb.ShareFileResponse{}, nil
}

func shareBlob(tx *entity.Tx, req *pb.ShareBlobRequest) (*pb.ShareFileResponse, error) {
	key := pb.IndexedBlobKey{Content: req.Content}
	if row := contents.Edit(tx, key); row.Files > 0 {
		row.Files++
		resize(tx, 0, int64(row.Bytes))
		contents.Put(tx, key, row)
		tx.Tell(entity.Case(tx.Self().Tenant, req.CaseId), &pb.AttachEvidenceFileRequest{
			Ref:      req.Ref,
			Content:  req.Content,
			Metadata: req.Metadata,
			Account:  req.Account,
		})
	}
	return &pb.ShareFileResponse{}, nil
}

func attachEvidence(tx *entity.Tx, req *pb.AttachEvidenceFileRequest) (*pb.ShareFileResponse, error) {
	key := pb.EvidenceFileKey{Ref: req.Ref}
	if f := trust.Files.Edit(tx, key); f.Entries > 0 && f.Content == "" {
		f.Content = req.Content
		f.Metadata = req.Metadata
		f.Account = req.Account
		trust.Files.Put(tx, key, f)
		trust.ChargeUploader(tx, req.Ref, f, false)
	} else { // The evidence was deleted in the meantime.
		tx.Tell(blobIndexOf(tx, req.Content), &pb.ReleaseBlobRequest{Content: req.Content})
	}
	return &pb.ShareFileResponse{}, nil
}

// chargeEvidence counts a file once, however many cases keep it, so that reporters cannot multiply the charge.
func chargeEvidence(tx *entity.Tx, req *pb.ChargeEvidenceRequest) (*pb.ChargeFilesResponse, error) {
	key := pb.EvidenceChargeKey{Ref: req.Ref}
	row, charged := evidenceCharges.Get(tx, key)
	switch {
	case user.IsErased(tx), req.Ended && !charged:
	case !charged:
		evidenceCharges.Put(tx, key, &pb.EvidenceCharge{Cases: 1})
		resizeEvidence(tx, int64(req.Bytes))
	case !req.Ended:
		evidenceCharges.Put(tx, key, &pb.EvidenceCharge{Cases: row.Cases + 1})
	case row.Cases > 1:
		evidenceCharges.Put(tx, key, &pb.EvidenceCharge{Cases: row.Cases - 1})
	default:
		evidenceCharges.Delete(tx, key)
		resizeEvidence(tx, -int64(req.Bytes))
	}
	return &pb.ChargeFilesResponse{}, nil
}

func resizeEvidence(tx *entity.Tx, change int64) {
	space := spaces.Edit(tx)
	space.EvidenceBytes = addClamped(space.EvidenceBytes, change)
	spaces.Put(tx, space)
}

// purgeEvidence keeps the row, because the case's entries still name the file.
func purgeEvidence(tx *entity.Tx, req *pb.PurgeEvidenceRequest) (*pb.PurgeFilesResponse, error) {
	key := pb.EvidenceFileKey{Ref: req.Ref}
	f, _ := trust.Files.Get(tx, key)
	if f.GetContent() == "" || hasHold(tx) {
		return &pb.PurgeFilesResponse{}, nil
	}
	trust.ReleaseBlob(tx, req.Ref, f)
	trust.Files.Put(tx, key, &pb.EvidenceFile{Entries: f.Entries})
	return &pb.PurgeFilesResponse{Files: 1, Bytes: f.Metadata.GetBytes()}, nil
}

func hasHold(v entity.Viewer) bool {
	c, ok := trust.Cases.Get(v)
	return ok && trust.HasHold(v, c)
}

func findEvidence(v *entity.View, req *pb.FindEvidenceFileRequest) (*pb.LocateFileResponse, error) {
	content, err := readableEvidence(v, req.Ref)
	if err != nil {
		return nil, err
	}
	f, _ := trust.Files.Get(v, pb.EvidenceFileKey{Ref: req.Ref})
	if f.GetContent() == "" { // The owner still has the file, or knows why it is unavailable.
		owner, id := parseRef(v, req.Ref)
		return entity.Ask[*pb.LocateFileResponse](v, &pb.FindFileRequest{Owner: owner, Id: id})
	}
	found, err := locateContent(v, f.Content, f.Metadata)
	if err != nil {
		return nil, err
	}
	found.Name = content.GetFile().GetName()
	return found, nil
}

// readableEvidence returns evidence or an attachment that contains the file, and that Cases.Get shows to the caller.
func readableEvidence(v *entity.View, ref string) (*pb.Content, error) {
	me := trust.Actor(v)
	party := trust.IsParty(v, me)
	c, reviewer, err := trust.RequireReviewer(v)
	if err != nil && !party {
		return nil, err
	}
	for _, entry := range trust.Entries.Scan(v, nil) {
		var readable []*pb.Content
		switch {
		case reviewer == trust.Staff || party && entry.Party == me:
			readable = trust.Contents(entry)
		case reviewer == trust.TribeModerator && c.State != pb.Case_CLOSED && !entry.StaffOnly:
			readable = []*pb.Content{entry.Evidence.GetContent()}
		}
		for _, content := range readable {
			if slices.Contains(conversation.Files(content), ref) {
				return content, nil
			}
		}
	}
	return nil, errFileNotFound
}
