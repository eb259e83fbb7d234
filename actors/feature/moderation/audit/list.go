package audit

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

const (
	// maxPageItems limits a page, each of whose entries needs up to two asks.
	maxPageItems = 100
	// maxScanned limits the entries that one page examines. It is below the minimum of step_reads.
	maxScanned = 1500
	// maxOwnEntries limits Audit.Mine. It has no cursor, which would reveal the entries of open cases.
	maxOwnEntries = 200
)

func list(v *entity.View, req *pb.ListAuditRequest) (*pb.ListAuditResponse, error) {
	if err := trust.RequireRole(v, pb.StaffMember_AUDITOR); err != nil {
		return nil, err
	}
	return entity.Ask[*pb.ListAuditResponse](v, &pb.AuditPageRequest{Log: logID(v), Page: req})
}

func page(v *entity.View, req *pb.AuditPageRequest) (*pb.ListAuditResponse, error) {
	before, limit, err := entity.ParsePage(v, req.Page.GetCursor(), req.Page.GetLimit())
	if err != nil {
		return nil, err
	}
	resp := &pb.ListAuditResponse{}
	matches := filter(v, req.Page)
	var found []*pb.AuditEntry
	var scanned, size int
	for key, e := range entries.ScanBefore(v, pb.AuditEntryKey{Index: cmp.Or(before, math.MaxInt64)}) {
		if len(found) == min(limit, maxPageItems) || scanned == maxScanned || size > entity.MaxPageBytes/2 {
			resp.Cursor = entity.Cursor(key.Index + 1)
			break
		}
		scanned++
		if matches(e) {
			e = proto.CloneOf(e)
			e.Salt = nil
			found = append(found, e)
			size = size + entity.EncodedSize(e)
		}
	}
	resp.Items = entity.Each(v, found, func(e *pb.AuditEntry) *pb.ListAuditResponse_Item {
		return &pb.ListAuditResponse_Item{Entry: e, ActorId: userID(v, e.Actor, e.At), SubjectId: userID(v, e.Subject, e.At)}
	})
	return resp, nil
}

// filter returns a predicate for the entries that the caller requested and may see.
func filter(v *entity.View, req *pb.ListAuditRequest) func(*pb.AuditEntry) bool {
	number := entity.UserNumber(v.Self().Tenant, req.GetUserId())
	return func(e *pb.AuditEntry) bool {
		hidden := e.Subject != 0 && e.Subject == v.Caller().Number && (e.CaseId != 0 || e.Confidential)
		return !hidden && (req.GetCaseId() == 0 || e.CaseId == req.CaseId) && (req.GetUserId() == "" || e.Actor == number || e.Subject == number)
	}
}

// userID returns the ID of the account that had a number at a time. It returns "" if there was none or it
// has been erased, even if a newer account has the same ID.
func userID(v *entity.View, number uint64, at int64) string {
	if number == 0 {
		return ""
	}
	account := entity.AskOptional[*pb.IdentifyAuditUserResponse](v, &pb.IdentifyAuditUserRequest{User: number})
	if account.GetClaimedAt() > at {
		return ""
	}
	return account.GetUserId()
}

func identify(v *entity.View, _ *pb.IdentifyAuditUserRequest) (*pb.IdentifyAuditUserResponse, error) {
	account, _ := user.Accounts.Get(v)
	return &pb.IdentifyAuditUserResponse{UserId: account.GetUserId(), ClaimedAt: account.GetClaimedAt()}, nil
}

func mine(v *entity.View, _ *pb.MyAuditRequest) (*pb.MyAuditResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	account, ok := user.Accounts.Get(v)
	if !ok {
		return &pb.MyAuditResponse{}, nil
	}
	return entity.Ask[*pb.MyAuditResponse](v, &pb.AuditAboutCallerRequest{Log: logID(v), ClaimedAt: account.ClaimedAt})
}

func aboutCaller(v *entity.View, req *pb.AuditAboutCallerRequest) (*pb.MyAuditResponse, error) {
	var found []*pb.AuditEntry
	for key := range bySubject.ScanBefore(v, pb.AuditSubjectKey{Subject: v.Caller().Number, Index: math.MaxInt64}) {
		e, ok := entries.Get(v, pb.AuditEntryKey{Index: key.Index})
		if !ok || key.Subject != v.Caller().Number || e.At < req.ClaimedAt || len(found) == 2*maxOwnEntries { // Allow for hidden entries.
			break
		}
		found = append(found, e)
	}
	visible := entity.Each(v, found, func(e *pb.AuditEntry) bool {
		return e.CaseId == 0 || entity.AskOptional[*pb.AuditCaseStateResponse](v, &pb.AuditCaseStateRequest{CaseId: e.CaseId}).GetClosed()
	})
	resp := &pb.MyAuditResponse{}
	for i, e := range found {
		if visible[i] && len(resp.Entries) < maxOwnEntries {
			resp.Entries = append(resp.Entries, &pb.AuditEntry{At: e.At, ActorType: e.ActorType, Role: e.Role, Action: e.Action})
		}
	}
	return resp, nil
}

// caseState treats a deleted case as closed, and a confidential one as open: its first entries may predate the secrecy order.
func caseState(v *entity.View, _ *pb.AuditCaseStateRequest) (*pb.AuditCaseStateResponse, error) {
	c, ok := trust.Cases.Get(v)
	return &pb.AuditCaseStateResponse{Closed: !ok || c.State == pb.Case_CLOSED && !c.Confidential}, nil
}
