package server

import (
	"context"
	"time"

	"kith.example/internal/backup/runner"
	"kith.example/internal/monitor"
	"kith.example/storage/objects"
)

// backupLogService must open before anything is committed.
func (n *Node) backupLogService() service {
	return service{
		Open: func() (err error) {
			n.backups, err = runner.Open(runner.Deps{
				Config:           n.Config,
				DB:               n.DB,
				Log:              n.Log,
				Draining:         n.Draining,
				WithoutDeletions: func(do func(context.Context) error) error { return n.Files.WithoutDeletions(do) },
				IsCorrupt:        func(name string) bool { return n.Files.IsCorrupt(name) },
				FetchObject:      func(ctx context.Context, o objects.Object) (bool, error) { return n.fileStore.Peers.Fetch(ctx, o) },
				SyncErasures:     func() error { return n.Erasures.Sync() },
				KeyReminder:      func() string { return n.encryption.KeyConfig().KeyReminder() },
				OnBackup:         func(name string, took time.Duration) { n.Console.Monitor.Mark(monitor.Backup, name, took) },
			})
			if err == nil {
				n.BackupDir = n.backups.Repository.Dir
			}
			return err
		},
		Run:    func() { n.backups.RunLog() },
		Stop:   func(ctx context.Context) error { return n.backups.Close(ctx) },
		StopAt: stopStores,
	}
}

func (n *Node) backupScheduleService() service {
	return service{
		Run:  func() { n.backups.RunSchedule() },
		Stop: infallible(func() { n.backups.StopSetBackup() }),
	}
}
