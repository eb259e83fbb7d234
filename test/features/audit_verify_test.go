package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// auditFixture calls the audit log of tenant 1 as the server.
type auditFixture struct{ *server }

func (f auditFixture) callLog(method string, req proto.Message) any {
	f.T.Helper()
	out, err := f.Call(&entity.Call{Method: f.Registry.ByName(method), To: trust.AuditLog(1), Caller: entity.Caller{Tenant: 1}, Req: req})
	if err != nil || out.Err != nil {
		f.T.Fatal(method, err, out.Err)
	}
	return out.Reply
}

// add appends n entries and returns the new checkpoint.
func (f auditFixture) add(n int, action string) string {
	for range n {
		f.callLog("Audit.Append", &pb.AppendAuditRequest{Entry: &pb.AuditEntry{At: f.Now().UnixMilli(), Action: action, Subject: 7}})
	}
	return f.callLog("Audit.Sign", &pb.SignAuditRequest{}).(*pb.AuditCheckpointResponse).Checkpoint
}

// verify verifies the log as it would be after tamper has changed its rows.
func (f auditFixture) verify(checkpoint string, tamper func(*pb.ReadAuditResponse)) (audit.Report, error) {
	return audit.Verify(checkpoint, func(from uint64) (*pb.ReadAuditResponse, error) {
		rows := proto.CloneOf(f.callLog("Audit.Read", &pb.ReadAuditRequest{From: from}).(*pb.ReadAuditResponse))
		if tamper != nil {
			tamper(rows)
		}
		return rows, nil
	}, f.Now())
}

func (f auditFixture) wantFailure(want, checkpoint string, tamper func(*pb.ReadAuditResponse)) {
	f.T.Helper()
	if _, err := f.verify(checkpoint, tamper); !strings.Contains(fmt.Sprint(err), want) {
		f.T.Errorf("Verify = %v, want %q", err, want)
	}
}

func TestAudit_VerifyDetectsTampering(t *testing.T) {
	t.Parallel()
	f := auditFixture{newServer(t)}
	signed := f.add(7, "case.read")
	f.wantFailure("entry 3 was deleted", signed, func(r *pb.ReadAuditResponse) { r.Records[3].Entry = nil })
	f.wantFailure("entry 3 was deleted", signed, func(r *pb.ReadAuditResponse) { r.Records[3].Hash = nil })
	f.wantFailure("truncated: it has 5 of the checkpoint's 7", signed, func(r *pb.ReadAuditResponse) { r.Head.Size = 5 })
	f.wantFailure("truncated: it has 0", signed, func(r *pb.ReadAuditResponse) { r.Head = nil })
	f.wantFailure("deleted before they expired", signed, func(r *pb.ReadAuditResponse) {
		r.Head.Expired = 1
		r.Records[0].Entry = nil
	})
	f.wantFailure("entry 0 was deleted", signed, func(r *pb.ReadAuditResponse) {
		r.Head.Expired = 99
		r.Records[0].Entry = nil
	})
	f.wantFailure("altered", strings.Replace(signed, "\n7\n", "\n5\n", 1), nil)
	f.wantFailure("incomplete", signed[:40], nil)
	f.wantFailure("another tenant", strings.ReplaceAll(signed, "audit/1", "audit/2"), nil)

	forged := auditFixture{newServer(t)} // The forged log has the same key and consistent hashes.
	forged.add(7, "case.note")
	forged.wantFailure("rewritten", signed, nil)

	other := (&pb.AuditEntry{
		Index: 1, At: 1, ActorType: 1, Actor: 1, ActorName: "x", Role: 1, Action: "x", CaseId: 1, Subject: 1, Detail: "x",
		Confidential: true, SingleStaff: true, Salt: []byte("x"),
	}).ProtoReflect()
	for fields, i := other.Descriptor().Fields(), 0; i < fields.Len(); i++ { // The hash covers every field.
		f.wantFailure("entry 3 was edited", signed, func(r *pb.ReadAuditResponse) {
			r.Records[3].Entry.ProtoReflect().Set(fields.Get(i), other.Get(fields.Get(i)))
		})
	}
}

func TestAudit_CheckpointsOutliveExpiredEntries(t *testing.T) {
	t.Parallel()
	f := auditFixture{newServer(t)}
	checkpoints := map[uint64]string{0: f.add(0, ""), 1: f.add(1, "case.read"), 205: f.add(204, "case.read")}
	f.WaitAndSettle(100 * 24 * time.Hour)
	checkpoints[208] = f.add(3, "case.note")
	f.WaitAndSettle(81 * 24 * time.Hour)
	if entries, indexed := f.CountRows("AuditEntry"), f.CountRows("AuditSubject"); entries != 3 || indexed != 3 {
		t.Errorf("%d entries and %d index rows remain, want 3 of each", entries, indexed)
	}
	for size, signed := range checkpoints {
		if got, err := f.verify(signed, nil); err != nil || got.Verified != size || got.Newer != 208-size || got.Expired != 205 {
			t.Errorf("Verify = %+v, %v; want %d verified and 205 expired of 208", got, err, size)
		}
	}
}
