package audit

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// checkpointFormat is the text of a checkpoint: the log's name, its size, its root hash and its epoch.
const checkpointFormat = "%s\n%d\n%s\nepoch %d\n"

// digest hashes every field of an entry except its time. The encoding must never change. It is not protobuf,
// which has no canonical form.
func digest(e *pb.AuditEntry) []byte {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %d %x %d %x %d %d %x %t %t %x",
		e.Index, e.ActorType, e.Actor, e.ActorName, e.Role, e.Action, e.CaseId, e.Subject, e.Detail, e.Confidential, e.SingleStaff, e.Salt))
	return sum[:]
}

// leafHash keeps the time outside the digest, so that the age of an expired entry can be proved without it.
func leafHash(at int64, digest []byte) tlog.Hash {
	return tlog.RecordHash(fmt.Appendf(nil, "%d %x", at, digest))
}

// storeHashes adds an entry to the tree.
func storeHashes(tx *entity.Tx, e *pb.AuditEntry) {
	first := tlog.StoredHashIndex(0, int64(e.Index))
	for i, hash := range must(tlog.StoredHashesForRecordHash(int64(e.Index), leafHash(e.At, digest(e)), storedTree(tx))) {
		hashes.Put(tx, pb.AuditHashKey{Index: uint64(first) + uint64(i)}, &pb.AuditHash{Hash: hash[:]})
	}
}

// storedTree reads the tree from the log's rows. It returns zeros for a missing hash, so that a damaged log
// still accepts entries. Its checkpoints then fail verification.
func storedTree(v entity.Viewer) tlog.HashReaderFunc {
	return func(indexes []int64) ([]tlog.Hash, error) {
		found := make([]tlog.Hash, len(indexes))
		for i, index := range indexes {
			copy(found[i][:], storedHash(v, index))
		}
		return found, nil
	}
}

func storedHash(v entity.Viewer, index int64) []byte {
	row, _ := hashes.Get(v, pb.AuditHashKey{Index: uint64(index)})
	return row.GetHash()
}

func getCheckpoint(v *entity.View, _ *pb.AuditCheckpointRequest) (*pb.AuditCheckpointResponse, error) {
	if !v.Caller().IsTenant() {
		if err := trust.RequireRole(v, pb.StaffMember_AUDITOR); err != nil {
			return nil, err
		}
	}
	return entity.Ask[*pb.AuditCheckpointResponse](v, &pb.SignAuditRequest{Log: logID(v)})
}

func sign(v *entity.View, _ *pb.SignAuditRequest) (*pb.AuditCheckpointResponse, error) {
	return signCheckpoint(v), nil
}

// signCheckpoint signs the current state of the log. Ed25519 signatures are deterministic.
func signCheckpoint(v entity.Viewer) *pb.AuditCheckpointResponse {
	head := heads.Edit(v)
	epoch := int64(0)
	if n := len(head.Epochs); n > 0 {
		epoch = head.Epochs[n-1].StartedAt
	}
	signer, verifierKey := keys(v)
	text := fmt.Sprintf(checkpointFormat, signer.Name(), head.Size, must(tlog.TreeHash(int64(head.Size), storedTree(v))), epoch)
	return &pb.AuditCheckpointResponse{Checkpoint: string(must(note.Sign(&note.Note{Text: text}, signer))), Size: head.Size, VerifierKey: verifierKey}
}

// keys derives the log's key pair from the store's secret, so it is the same on every node and after a restore.
func keys(v entity.Viewer) (signer note.Signer, verifierKey string) {
	signerKey, verifierKey, err := note.GenerateKey(bytes.NewReader(v.KeyedHash("audit log key")), fmt.Sprint("kith/audit/", v.Self().Tenant))
	return must(note.NewSigner(must(signerKey, err))), verifierKey
}

// must unwraps the result of a call that cannot fail, because this package built its keys and hash readers.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func read(v *entity.View, req *pb.ReadAuditRequest) (*pb.ReadAuditResponse, error) {
	resp := &pb.ReadAuditResponse{Head: heads.Edit(v)}
	_, resp.VerifierKey = keys(v)
	for i := req.From; i < resp.Head.Size && len(resp.Records) < batchSize; i++ {
		entry, _ := entries.Get(v, pb.AuditEntryKey{Index: i})
		resp.Records = append(resp.Records, &pb.ReadAuditResponse_Record{Entry: entry, Hash: storedHash(v, tlog.StoredHashIndex(0, int64(i)))})
	}
	return resp, nil
}
