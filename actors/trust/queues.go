package trust

import (
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Queue indexes open cases. The tenant's entity stores the staff queues, and each tribe stores its own.
var Queue = entity.TableBy[pb.QueuedCaseKey]()

// QueueCounts counts the cases of each staff queue, on the tenant's entity.
var QueueCounts = entity.TableBy[pb.CaseCountsKey]()

// AboutHash returns the value of QueuedCase.about for a user ID.
func AboutHash(v entity.Viewer, id string) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("case subject", id))
}

// syncQueues tells the queues how a case has changed. old is nil for a new case. A case can leave a tribe's
// queue, but never moves to another tribe.
func syncQueues(tx *entity.Tx, old, c *pb.Case) {
	tenant := tx.Self().Tenant
	if before, after := staffRow(tx, old), staffRow(tx, c); !proto.Equal(before, after) {
		tx.Tell(entity.TenantRef(tenant), &pb.UpdateStaffQueueRequest{Old: before, New: after})
	}
	if before, after := tribeRow(tx, old), tribeRow(tx, c); !proto.Equal(before, after) {
		tx.Tell(entity.Conversation(tenant, max(old.GetTribeId(), c.TribeId)), &pb.UpdateTribeQueueRequest{Old: before, New: after})
	}
}

func staffRow(v entity.Viewer, c *pb.Case) *pb.QueuedCase {
	if c.GetQueue() == 0 || c.State == pb.Case_CLOSED {
		return nil
	}
	row := queueRow(v, c)
	row.Queue = c.Queue
	row.Alert = c.Alert
	row.ClaimedUntil = c.ClaimedUntil
	row.NeedsApproval = c.Proposal != nil
	return row
}

func tribeRow(v entity.Viewer, c *pb.Case) *pb.QueuedCase {
	if c.GetTribeId() == 0 || c.State == pb.Case_CLOSED {
		return nil
	}
	return queueRow(v, c)
}

func queueRow(v entity.Viewer, c *pb.Case) *pb.QueuedCase {
	return &pb.QueuedCase{
		Id: c.Id, Kind: c.Kind, State: c.State, Reason: c.Reason, Subject: c.Subject.GetType(), Severe: c.Severe, Automated: c.Automated,
		Reporters: c.Reporters, OpenedAt: c.OpenedAt, DueAt: c.DueAt, About: AboutHash(v, c.About),
	}
}
