package tribes

import (
	"cmp"
	"fmt"

	"kith/actors/entity"
	"kith/actors/pb"
)

// A case for the operator stays in its tribe or page, where each erasure finds it. The tenant has only a list of them, which names nobody.

var (
	waitingCases  = entity.TableBy[pb.OperatorCaseKey]()
	waitingCounts = entity.OneRow[pb.OperatorCases]()
)

// isSevere reports whether a reason is more than a tribe should decide alone.
func isSevere(reason pb.CaseReport_Reason) bool {
	return reason == pb.CaseReport_CHILD_SAFETY || reason == pb.CaseReport_ILLEGAL
}

// needsOperator reports whether only the operator can judge a case, whoever has which role.
func needsOperator(v entity.Viewer, c *pb.ReportCase) bool {
	return !isTribe(v) || c.Kind == pb.ReportCase_TRIBE
}

// syncOperatorQueue brings the operator's list up to date with a case.
func syncOperatorQueue(tx *entity.Tx, id uint64, c *pb.ReportCase, closed bool) {
	tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.UpdateReportQueueRequest{
		Row: &pb.OperatorCase{ConversationId: tx.Self().ID, CaseId: id, Kind: c.Kind, At: c.At, Severe: c.Severe}, Closed: closed,
	})
}

// The rest runs on the tenant.

// PendingOperatorCases returns how many cases wait for the operator. v is a view of entity.TenantRef.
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
	_, limit, _ := entity.ParsePage(v, "", req.Limit) // Only a cursor can be wrong.
	after, ok := entity.SplitCursor(cmp.Or(req.Cursor, entity.JoinCursor(0, 0, 0)), 3)
	if !ok || after[0] > 1 {
		return nil, entity.InvalidCursor()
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

// checkWaiting counts the list again.
func checkWaiting(v *entity.View, report func(sentence string)) {
	n, all := uint32(waitingCases.Count(v, nil)), PendingOperatorCases(v)
	if n != all.Severe+all.Others {
		report(fmt.Sprintf("%d cases wait for the operator, but %d are counted", n, all.Severe+all.Others))
	}
}
