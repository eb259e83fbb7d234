package accounts

import (
	"fmt"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

var (
	exportDelay = policy.NewDuration("export_delay", day, policy.Setting[time.Duration]{Min: 0, Max: 7 * day,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About:    "is how long people wait for a copy of their data. 24 h, as in Telegram: until then they can stop it on any device, if somebody else has asked for it with a stolen one. Only dev and bench allow less than an hour.",
		Check:    checkExportDelay})
	exportWindow = policy.NewDuration("export_window", 7*day, policy.Setting[time.Duration]{Min: time.Hour, Max: 30 * day,
		About: "is how long the copy can then be downloaded. 7 d: long enough to get to a computer."})
	exportCooldown = policy.NewDuration("export_cooldown", day, policy.Setting[time.Duration]{Min: 0, Max: 30 * day,
		Profiles: map[string]time.Duration{"dev": 0, "bench": 0},
		About:    "is how long after a request for a copy people can make the next one, also if they have stopped it. 24 h: all their devices are told each time."})
)

// minDelay is the shortest export_delay with which somebody can still notice a stranger.
const minDelay = time.Hour

func checkExportDelay(p *policy.Policy, delay time.Duration) error {
	if delay < minDelay && p.Name != "dev" && p.Name != "bench" {
		return fmt.Errorf("export_delay is %s; it must be at least %s, except in the profile dev", delay, minDelay)
	}
	return nil
}

var (
	exports   = entity.OneRow[pb.RequestedExport]() // the last copy that the user has asked for
	operators = entity.OneRow[pb.OperatorExport]()  // the last one that the operator has taken
)

// export asks for a copy.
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
		return nil, entity.Errorf(entity.TooLarge, "you have asked for a copy lately; you can ask again from %s on", user.FormatTime(again))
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

// activeExport returns the times of a copy that somebody waits for or can download, or nil.
func activeExport(v entity.Viewer, last *pb.RequestedExport) *pb.ExportTimes {
	if last == nil || last.Stopped || v.Now().UnixMilli() >= last.Until {
		return nil
	}
	if last.AskedAt > v.MaxNow().Add(minDelay).UnixMilli() {
		return nil // The clock was ahead. They can ask again at once.
	}
	return &pb.ExportTimes{From: last.From, Until: last.Until, DeviceId: last.DeviceId}
}

// nextExportAt returns when the user can ask for the next copy, or 0 if they can now.
func nextExportAt(v entity.Viewer, last *pb.RequestedExport) int64 {
	now, again := v.MaxNow().UnixMilli(), last.GetAskedAt()+exportCooldown.Of(v).Milliseconds()
	if last == nil || now >= again || last.AskedAt > now { // Then the clock was ahead.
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

// downloadExport is called by the gateway before a copy is sent.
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
			return nil, entity.Errorf(entity.NotFound, "there is no copy to download; ask for one with Accounts.Export")
		case tx.Now().UnixMilli() < times.From:
			return nil, entity.Errorf(entity.Conflict, "the copy can be downloaded from %s on", user.FormatTime(times.From))
		}
	}
	if !req.Silent {
		tx.Emit(&pb.ExportDownloaded{DeviceId: tx.Caller().Device})
	}
	return &pb.DownloadExportResponse{}, nil
}
