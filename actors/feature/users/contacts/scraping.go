package contacts

import (
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// maxConsecutiveNumbers is the number of consecutive phone numbers in one request that suggests enumeration.
// A small company's block of extensions has fewer.
const maxConsecutiveNumbers = 100

// reportScraping opens a case if an import looks like a crawler's: it enumerates a range of numbers, or takes
// the user past half of max_contact_lookups. lookups includes the new numbers.
func reportScraping(tx *entity.Tx, numbers map[uint64]bool, lookups int) {
	consecutive := 0
	for number := range numbers {
		if numbers[number-1] {
			consecutive++
		}
	}
	var note string
	switch half := maxLookups.Of(tx) / 2; {
	case consecutive >= maxConsecutiveNumbers:
		note = fmt.Sprintf("Imported more than %d consecutive phone numbers as contacts.", maxConsecutiveNumbers)
	case lookups > half && lookups-len(numbers) <= half:
		note = fmt.Sprintf("Looked up %d phone numbers within %d days.", lookups, lookupWindow/day)
	default:
		return
	}
	trust.Report(tx, &pb.FileReportRequest{
		Subject: &pb.CaseSubject{Type: pb.CaseSubject_USER}, About: tx.Caller().User,
		Report: &pb.CaseEntry{Reason: pb.Case_SCRAPING, Text: note, StaffOnly: true},
	})
}
