package cases

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

func list(v *entity.View, req *pb.ListCasesRequest) (*pb.ListCasesResponse, error) {
	switch {
	case (req.TribeId == 0) == (req.Queue == 0):
		return nil, entity.ErrFieldInvalid.With("queue", "or tribe_id is required, but not both")
	case req.TribeId != 0:
		return entity.Ask[*pb.ListCasesResponse](v, &pb.TribeQueueRequest{ConversationId: req.TribeId, Page: req})
	}
	if err := trust.RequireRole(v, req.Queue); err != nil {
		return nil, err
	}
	page, err := entity.Ask[*pb.ListCasesResponse](v, &pb.StaffQueueRequest{Page: req})
	if err != nil || trust.SingleStaff.Of(v) {
		return page, err
	}
	// A queue does not store reporters, so the caller's own list identifies the cases that they cannot review.
	page = proto.CloneOf(page)
	page.Cases = slices.DeleteFunc(page.Cases, func(c *pb.QueuedCase) bool { return ownCases.Has(v, pb.OwnCaseKey{Id: c.Id}) })
	return page, nil
}

func staffQueue(v *entity.View, req *pb.StaffQueueRequest) (*pb.ListCasesResponse, error) {
	return queuePage(v, req.Page)
}

func tribeQueue(v *entity.View, req *pb.TribeQueueRequest) (*pb.ListCasesResponse, error) {
	if err := trust.RequireTribeModerator(v); err != nil {
		return nil, err
	}
	if req.Page == nil {
		return &pb.ListCasesResponse{}, nil
	}
	return queuePage(v, req.Page)
}

func queuePage(v *entity.View, req *pb.ListCasesRequest) (*pb.ListCasesResponse, error) {
	_, limit, _ := entity.ParsePage(v, "", req.GetLimit()) // Cannot fail with an empty cursor.
	after, ok := entity.SplitCursor(cmp.Or(req.GetCursor(), entity.JoinCursor(0, 0, 0)), 3)
	if !ok || after[0] > 1 {
		return nil, entity.ErrInvalidCursor
	}
	last := pb.QueuedCaseKey{Queue: uint32(req.GetQueue()), Rank: uint32(after[0]), Due: after[1], Id: after[2]}
	resp := &pb.ListCasesResponse{}
	me := trust.AboutHash(v, trust.Actor(v))
	for key, row := range trust.Queue.ScanAfter(v, pb.QueuedCaseByQueue(last.Queue), last) {
		if row.About == me {
			continue
		}
		if len(resp.Cases) == limit {
			resp.Cursor = entity.JoinCursor(uint64(last.Rank), last.Due, last.Id)
			break
		}
		row = proto.CloneOf(row)
		row.About = 0
		last = key
		resp.Cases = append(resp.Cases, row)
	}
	return resp, nil
}

func updateTribeQueue(tx *entity.Tx, req *pb.UpdateTribeQueueRequest) (*pb.UpdateQueueResponse, error) {
	replaceRow(tx, req.Old, req.New)
	return &pb.UpdateQueueResponse{}, nil
}

func updateStaffQueue(tx *entity.Tx, req *pb.UpdateStaffQueueRequest) (*pb.UpdateQueueResponse, error) {
	old, row := req.Old, req.New
	replaceRow(tx, old, row)
	count(tx, old, -1)
	count(tx, row, 1)
	if row != nil && (row.Queue != old.GetQueue() || row.Severe != old.GetSevere()) {
		tx.EmitAnonymous(&pb.CaseQueued{CaseId: row.Id, Kind: row.Kind, Queue: row.Queue, Severe: row.Severe, DueAt: row.DueAt})
	}
	if row.GetAlert() > old.GetAlert() {
		tx.EmitAnonymous(&pb.CaseDeadlineAlert{CaseId: row.Id, Queue: row.Queue, Level: row.Alert, DueAt: row.DueAt})
	}
	return &pb.UpdateQueueResponse{}, nil
}

// replaceRow replaces a case's row in a queue. Either row may be nil.
func replaceRow(tx *entity.Tx, old, row *pb.QueuedCase) {
	if old != nil {
		trust.Queue.Delete(tx, queueKey(old))
	}
	if row != nil {
		trust.Queue.Put(tx, queueKey(row), row)
	}
}

func queueKey(row *pb.QueuedCase) pb.QueuedCaseKey {
	key := pb.QueuedCaseKey{Queue: uint32(row.Queue), Due: uint64(row.DueAt), Id: row.Id}
	if !row.Severe {
		key.Rank = 1
	}
	return key
}

// count adds delta to the counters that apply to row, which may be nil.
func count(tx *entity.Tx, row *pb.QueuedCase, delta int32) {
	if row == nil {
		return
	}
	key := pb.CaseCountsKey{Queue: uint32(row.Queue)}
	counts := trust.QueueCounts.Edit(tx, key)
	counts.Open += delta
	if row.Severe {
		counts.Severe += delta
	}
	switch row.Alert {
	case pb.CaseDeadlineAlert_DUE_SOON:
		counts.DueSoon += delta
	case pb.CaseDeadlineAlert_OVERDUE:
		counts.Overdue += delta
	}
	trust.QueueCounts.Put(tx, key, counts)
}
