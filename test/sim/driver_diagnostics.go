package sim

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// planDiagnostics plans the call with which a node stores a batch of crash and usage counts.
func (d *driver) planDiagnostics() {
	if !d.choose(d.conversations()) {
		return
	}
	counts := []*pb.DiagnosticCount{{Platform: pb.DiagnosticCount_WEB, AppVersion: d.pick("", "1.0"), Metric: pb.DiagnosticCount_APP_START, Count: 1}}
	d.planned = append(d.planned, d.ownCall(entity.Caller{Tenant: d.conv.ref.Tenant}, &pb.RecordDiagnosticsRequest{Counts: counts}))
}
