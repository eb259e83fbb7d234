package accounts

import (
	"fmt"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var (
	exportDelay = policy.NewDuration("export_delay", day, policy.Setting[time.Duration]{Min: 0, Max: 7 * day,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About: "is the wait before a requested data export can be downloaded. It gives the user time to cancel an export requested from a " +
			"stolen device. The default matches Telegram. Only the dev and bench profiles allow less than 1 hour.",
		Check: checkExportDelay})
	exportWindow = policy.NewDuration("export_window", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
		About: "is how long a data export can be downloaded after export_delay has passed."})
	exportCooldown = policy.NewDuration("export_cooldown", day, policy.Setting[time.Duration]{Min: 0, Max: 30 * day,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About: "is the minimum time between a user's data export requests, including canceled ones. Each request notifies all of the user's " +
			"devices."})
)

// minDelay is the lowest export_delay that gives a user time to notice an unauthorized export.
const minDelay = time.Hour

func checkExportDelay(p *policy.Policy, delay time.Duration) error {
	if delay < minDelay && p.Name != "dev" && p.Name != "bench" {
		return fmt.Errorf("export_delay is %s; it must be at least %s, except in the dev profile", delay, minDelay)
	}
	return nil
}

var (
	exports   = entity.OneRow[pb.RequestedExport]() // the user's latest export request
	operators = entity.OneRow[pb.OperatorExport]()  // the operator's latest export
)

func export(tx *entity.Tx, _ *pb.ExportRequest) (*pb.ExportResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	last, _ := exports.Get(tx)
	if times := activeExport(tx, last); times != nil {
		return &pb.ExportResponse{Times: times}, nil
	}
	if again := nextExportAt(tx, last); again != 0 {
		return nil, errExportRequestedRecently.With(user.TimeLabel(again))
	}
	from := tx.MaxNow().Add(exportDelay.Of(tx))
	if exportDelay.Of(tx) == 0 {
		from = tx.Now()
	}
	row := &pb.RequestedExport{
		AskedAt: tx.MaxNow().UnixMilli(), From: from.UnixMilli(), Until: from.Add(exportWindow.Of(tx)).UnixMilli(), DeviceId: tx.Caller().Device,
	}
	exports.Put(tx, row)
	times := activeExport(tx, row)
	tx.Emit(&pb.ExportRequested{Times: times})
	return &pb.ExportResponse{Times: times}, nil
}

func getExport(v *entity.View, _ *pb.GetExportRequest) (*pb.GetExportResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	last, _ := exports.Get(v)
	taken, _ := operators.Get(v)
	resp := &pb.GetExportResponse{Times: activeExport(v, last), OperatorAt: taken.GetAt()}
	if resp.Times == nil {
		resp.NextAllowedAt = nextExportAt(v, last)
	}
	return resp, nil
}

// activeExport returns the download period of a pending or available export, or nil if there is none.
func activeExport(v entity.Viewer, last *pb.RequestedExport) *pb.ExportTimes {
	if last == nil || last.Stopped || v.Now().UnixMilli() >= last.Until {
		return nil
	}
	if last.AskedAt > v.MaxNow().Add(minDelay).UnixMilli() {
		return nil // The request was stored while the clock was ahead, so allow a new one.
	}
	return &pb.ExportTimes{From: last.From, Until: last.Until, DeviceId: last.DeviceId}
}

// nextExportAt returns when the export cooldown ends in Unix milliseconds, or 0 if it has ended.
func nextExportAt(v entity.Viewer, last *pb.RequestedExport) int64 {
	now := v.MaxNow().UnixMilli()
	again := last.GetAskedAt() + exportCooldown.Of(v).Milliseconds()
	if last == nil || now >= again || last.AskedAt > now { // A request in the future means the clock was ahead.
		return 0
	}
	return again
}

func stopExport(tx *entity.Tx, _ *pb.StopExportRequest) (*pb.StopExportResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	row := exports.Edit(tx)
	if activeExport(tx, row) == nil {
		return &pb.StopExportResponse{}, nil
	}
	row.Stopped = true
	exports.Put(tx, row)
	tx.Emit(&pb.ExportStopped{DeviceId: tx.Caller().Device})
	return &pb.StopExportResponse{}, nil
}

// downloadExport authorizes a download. The gateway calls it before sending the export.
func downloadExport(tx *entity.Tx, req *pb.DownloadExportRequest) (*pb.DownloadExportResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if !user.Accounts.Has(tx) {
		return nil, user.ErrNotFound.With(tx.Caller().User)
	}
	if req.Operator && !req.Silent {
		operators.Put(tx, &pb.OperatorExport{At: tx.Now().UnixMilli()})
	}
	if !req.Operator {
		last, _ := exports.Get(tx)
		switch times := activeExport(tx, last); {
		case times == nil:
			return nil, errExportNotFound
		case tx.Now().UnixMilli() < times.From:
			return nil, errExportNotReady.With(user.TimeLabel(times.From))
		}
	}
	if !req.Silent {
		tx.Emit(&pb.ExportDownloaded{DeviceId: tx.Caller().Device})
	}
	return &pb.DownloadExportResponse{}, nil
}

// grantExport answers a rights request. The review by staff replaces the waiting period.
func grantExport(tx *entity.Tx, _ *pb.GrantExportRequest) (*pb.DataRightsResponse, error) {
	now := tx.Now()
	row := &pb.RequestedExport{AskedAt: now.UnixMilli(), From: now.UnixMilli(), Until: now.Add(exportWindow.Of(tx)).UnixMilli()}
	exports.Put(tx, row)
	tx.Emit(&pb.ExportRequested{Times: activeExport(tx, row)})
	return &pb.DataRightsResponse{}, nil
}

// noteStaffExport alerts the user to an export for a letter, which an impostor may have written.
func noteStaffExport(tx *entity.Tx, _ *pb.NoteStaffExportRequest) (*pb.DataRightsResponse, error) {
	operators.Put(tx, &pb.OperatorExport{At: tx.Now().UnixMilli()})
	tx.Emit(&pb.ExportDownloaded{})
	return &pb.DataRightsResponse{}, nil
}
