// Package usage stores each tenant's daily usage, which internal/service/metering records in batches.
package usage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// Feature registers the Metering service.
var Feature = entity.Feature{Name: "usage", Parts: []entity.Part{
	entity.Command(record),
	entity.Query(days),
}}

const (
	day = 24 * time.Hour
	// maxDays is the longest retention, and so the longest period that Days returns.
	maxDays = 366
	// nodeTTL is how long a node's connections count after its last record. It allows for one missed record.
	nodeTTL = 150 * time.Second
)

var (
	_ = policy.NewDuration("tenant_usage_ttl", maxDays*day, policy.Setting[time.Duration]{Min: 2 * day, Max: maxDays * day,
		About: "is how long the tenant's daily usage totals are kept. They contain no personal data."})

	meteredDays = entity.TableBy[pb.MeteredDayKey]()
)

func record(tx *entity.Tx, req *pb.RecordMeteringRequest) (*pb.RecordMeteringResponse, error) {
	date, err := time.Parse(time.DateOnly, req.Counts.GetDate())
	if err != nil || tx.Now().Sub(date).Abs() > 2*day {
		return nil, entity.ErrFieldInvalid.With("date", "must be within two days of now")
	}
	row := meteredDays.Edit(tx, dayKey(date))
	row.Nodes = slices.DeleteFunc(row.Nodes, func(n *pb.MeteredDay_Node) bool { return n.Name == req.Node || isStale(n, tx.Now()) })
	others := connections(row, tx.Now())
	if req.Connections > 0 {
		row.Nodes = append(row.Nodes, &pb.MeteredDay_Node{Name: req.Node, Connections: req.Connections, RecordedAt: tx.Now().UnixMilli()})
	}
	old := row.Totals
	more := req.Counts
	row.Totals = &pb.TenantUsageDay{
		Date:            more.Date,
		Messages:        old.GetMessages() + more.Messages,
		Requests:        old.GetRequests() + more.Requests,
		Bytes:           old.GetBytes() + more.Bytes,
		ActiveUsers:     old.GetActiveUsers() + more.ActiveUsers,
		Rejected:        old.GetRejected() + more.Rejected,
		PeakConnections: max(old.GetPeakConnections(), others+more.PeakConnections),
	}
	meteredDays.Put(tx, dayKey(date), row)
	return &pb.RecordMeteringResponse{Messages: row.Totals.Messages, OtherConnections: others}, nil
}

func days(v *entity.View, req *pb.MeteringDaysRequest) (*pb.MeteringDaysResponse, error) {
	if req.Days == 0 || req.Days > maxDays {
		return nil, entity.ErrFieldInvalid.With("days", fmt.Sprintf("must be from 1 to %d", maxDays))
	}
	today, _ := meteredDays.Get(v, dayKey(v.Now()))
	resp := &pb.MeteringDaysResponse{Connections: connections(today, v.Now())}
	for ago := time.Duration(req.Days) - 1; ago >= 0; ago-- {
		date := v.Now().UTC().Add(-ago * day)
		row, _ := meteredDays.Get(v, dayKey(date))
		resp.Days = append(resp.Days, cmp.Or(row.GetTotals(), &pb.TenantUsageDay{Date: date.Format(time.DateOnly)}))
	}
	return resp, nil
}

// connections returns the open connections of the nodes in row, which may be nil.
func connections(row *pb.MeteredDay, now time.Time) (sum uint64) {
	for _, n := range row.GetNodes() {
		if !isStale(n, now) {
			sum += n.Connections
		}
	}
	return sum
}

func isStale(n *pb.MeteredDay_Node, now time.Time) bool {
	return now.Sub(time.UnixMilli(n.RecordedAt)).Abs() > nodeTTL
}

func dayKey(t time.Time) pb.MeteredDayKey {
	return pb.MeteredDayKey{Hour: entity.Hour(t.Truncate(day))}
}
