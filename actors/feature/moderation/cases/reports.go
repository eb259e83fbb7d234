package cases

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// maxReportEntries is the number of entries after which further reports are only counted, except for the
// first severe one.
const maxReportEntries = 30

func fileReport(tx *entity.Tx, req *pb.FileReportRequest) (*pb.FileReportResponse, error) {
	c := trust.Cases.Edit(tx)
	reporter := req.Report.Author
	escalates := trust.IsSevere(req.Report.Reason) && !c.Severe
	switch {
	case c.Id == 0:
		c = &pb.Case{Kind: pb.Case_REPORT, Reason: req.Report.Reason, Subject: req.Subject, About: req.About, TribeId: req.TribeId}
		trust.Open(tx, c)
	case needsNewCase(tx, c, req):
		tx.Tell(trust.DeriveCase(tx, fmt.Sprint("after ", c.Id)), req)
		return &pb.FileReportResponse{}, nil
	}
	first := reporter != "" && !trust.IsParty(tx, reporter)
	if first {
		c.Reporters++
		trust.AddParty(tx, c, reporter)
	}
	if c.State == pb.Case_CLOSED { // The reporter has just been sent the outcome.
		return &pb.FileReportResponse{}, nil
	}
	if escalates {
		c.Severe = true
		c.Reason = req.Report.Reason
		c.DueAt = min(c.DueAt, trust.Deadline(tx, c, tx.Now()))
	}
	if c.Queue == 0 && (req.ForStaff || req.TribeId == 0 || c.Severe) {
		c.Queue = pb.StaffMember_MODERATOR
	}
	if escalates || c.LastSeq < maxReportEntries {
		added := addEvidence(tx, c, req.Evidence) || len(req.Report.Attachments) > 0
		if added || first || escalates || reporter == "" && !c.Automated {
			entry := proto.CloneOf(req.Report)
			entry.Type = pb.CaseEntry_REPORT
			entry.Party = reporter
			trust.AddEntry(tx, c, entry)
		}
	}
	c.Automated = c.Automated || reporter == ""
	trust.Save(tx, c)
	return &pb.FileReportResponse{}, nil
}

// needsNewCase reports whether a report goes to the case's successor. A case is never reopened, so that it has
// one decision and one retention period.
func needsNewCase(v entity.Viewer, c *pb.Case, req *pb.FileReportRequest) bool {
	mayHaveChanged := req.Subject.Seq == 0 // Unlike a message, a user or a group has no versions.
	switch {
	case c.State == pb.Case_CLOSED:
		return mayHaveChanged || req.Report.Reason != c.Reason
	case c.AboutErased: // A new account may have the same ID.
		return mayHaveChanged
	default: // A full case must not discard a user's evidence.
		isNew := func(e *pb.CaseEntry) bool { return !e.Evidence.GetContext() && !hasEvidence(v, e) }
		return c.LastSeq >= maxReportEntries && req.Report.Author != "" && (len(req.Report.Attachments) > 0 || slices.ContainsFunc(req.Evidence, isNew))
	}
}

// addEvidence adds the evidence that the case does not have yet, and reports whether there was any.
func addEvidence(tx *entity.Tx, c *pb.Case, evidence []*pb.CaseEntry) (added bool) {
	for _, entry := range evidence {
		if !hasEvidence(tx, entry) {
			entry = proto.CloneOf(entry)
			entry.Type = pb.CaseEntry_EVIDENCE
			added = true
			trust.AddEntry(tx, c, entry)
		}
	}
	return added
}

func hasEvidence(v entity.Viewer, entry *pb.CaseEntry) bool {
	for _, stored := range trust.Entries.Scan(v, nil) {
		if stored.Author == entry.Author && proto.Equal(stored.Evidence, entry.Evidence) {
			return true
		}
	}
	return false
}
