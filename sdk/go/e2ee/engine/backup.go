package engine

import (
	"google.golang.org/protobuf/proto"

	pb "kith.example/sdk/go/e2ee/enginepb"
	"kith.example/sdk/go/e2ee/internal/device"
)

func backUp(e *Engine, req *pb.BackUpRequest) (proto.Message, error) {
	return e.useBackup(func(d *device.Device) (device.BackupResult, error) { return d.BackUp(req.Days) })
}

func restore(e *Engine, _ *pb.Empty) (proto.Message, error) {
	e.restores++
	defer func() { e.restores-- }()
	return e.useBackup((*device.Device).Restore)
}

func (e *Engine) useBackup(work func(*device.Device) (device.BackupResult, error)) (proto.Message, error) {
	var result device.BackupResult
	err := e.tasks.holding("backup", func() error {
		return e.change(func(d *device.Device) (err error) {
			result, err = work(d)
			return err
		})
	})
	return &pb.BackupResult{
		Messages:     uint32(result.Messages),
		Files:        uint32(result.Files),
		DamagedParts: uint32(result.DamagedParts),
		Problem:      result.Problem,
	}, err
}
