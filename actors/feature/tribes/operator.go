package tribes

import (
	"cmp"
	"fmt"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Operator cases are stored in their tribe or page, where user erasure can reach them. The tenant entity
// keeps only an index without user IDs.

var (
	waitingCases  = entity.TableBy[pb.OperatorCaseKey]()
	waitingCounts = entity.OneRow[pb.OperatorCases]()
)

// isSevere reports whether reports with this reason must always reach the operator.
func isSevere(reason pb.CaseReport_Reason) bool {
	return reason == pb.CaseReport_CHILD_SAFETY || reason == pb.CaseReport_ILLEGAL
}

// needsOperator reports whether a case bypasses moderators because it concerns a page or the tribe itself.
func needsOperator(v entity.Viewer, c *pb.ReportCase) bool {
	return !isTribe(v) || c.Kind == pb.ReportCase_TRIBE
}

// syncOperatorQueue adds or updates a case in the operator's queue, or removes it if closed is true.
func syncOperatorQueue(tx *entity.Tx, id uint64, c *pb.ReportCase, closed bool) {
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.UpdateReportQueueRequest{
		Row: &pb.OperatorCase{ConversationId: tx.Self().ID, CaseId: id, Kind: c.Kind, At: c.At, Severe: c.Severe}, Closed: closed,
	})
}

// The functions below run on the tenant entity.

// PendingOperatorCases returns the number of cases in the operator's queue. v must be a view of
// entity.TenantRef.
func PendingOperatorCases(v entity.Viewer) *pb.OperatorCases { return waitingCounts.Edit(v) }

func updateQueue(tx *entity.Tx, req *pb.UpdateReportQueueRequest) (*pb.UpdateReportQueueResponse, error) {
	row, all := req.Row, waitingCounts.Edit(tx)
	for rank, count := range []*uint32{&all.Severe, &all.Others} {
		key := pb.OperatorCaseKey{Rank: uint32(rank), Id: row.GetCaseId(), Conversation: row.GetConversationId()}
		if waitingCases.Has(tx, key) {
			waitingCases.Delete(tx, key)
			*count--
		}
		if row != nil && !req.Closed && row.Severe == (count == &all.Severe) {
			waitingCases.Put(tx, key, row)
			*count++
			tx.EmitAnonymous(&pb.ReportEscalated{Report: row})
		}
	}
	waitingCounts.Put(tx, all)
	return &pb.UpdateReportQueueResponse{}, nil
}

func listWaiting(v *entity.View, req *pb.WaitingReportsRequest) (*pb.WaitingReportsResponse, error) {
	_, limit, _ := entity.ParsePage(v, "", req.Limit) // Cannot fail with an empty cursor.
	after, ok := entity.SplitCursor(cmp.Or(req.Cursor, entity.JoinCursor(0, 0, 0)), 3)
	if !ok || after[0] > 1 {
		return nil, entity.ErrInvalidCursor
	}
	resp, last := &pb.WaitingReportsResponse{All: PendingOperatorCases(v)}, pb.OperatorCaseKey{Rank: uint32(after[0]), Id: after[1], Conversation: after[2]}
	for key, row := range waitingCases.ScanAfter(v, nil, last) {
		if len(resp.Cases) == limit {
			resp.Cursor = entity.JoinCursor(uint64(last.Rank), last.Id, last.Conversation)
			break
		}
		last, resp.Cases = key, append(resp.Cases, row)
	}
	return resp, nil
}

// checkWaiting verifies that the operator's case counts match the queue.
func checkWaiting(v *entity.View, report func(sentence string)) {
	n, all := uint32(waitingCases.Count(v, nil)), PendingOperatorCases(v)
	if n != all.Severe+all.Others {
		report(fmt.Sprintf("the operator queue has %d cases, but its counters total %d", n, all.Severe+all.Others))
	}
}
