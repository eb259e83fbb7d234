package server

import (
	"time"

	"kith.example/internal/backup/rollback"
	"kith.example/internal/datadir"
	"kith.example/internal/erasure"
)

func (n *Node) erasureService() service {
	return service{
		Open: func() error {
			n.Purger = erasure.NewPurger(n.Config, n.DB, n.purgeIndexAndLog, n.Log)
			n.Erasures = erasure.NewList(erasure.Deps{
				DataDir: n.Config.DataDir,
				Backups: n.backups.Repository,
				DB:      n.DB,
				Host:    n.Host,
				Backend: n.tenantsServer(),
				Purger:  n.Purger,
				Log:     n.Log,
			})
			n.rollback = rollback.New(rollback.Deps{
				Config:   n.Config,
				DB:       n.DB,
				Host:     n.Host,
				Tenants:  n.Tenants,
				Erasures: n.Erasures,
				Log:      n.Log,
				Draining: n.Draining,
			})
			return nil
		},
		Run: func() {
			n.background.Go(func() { n.Erasures.CleanUpTenants(n.Draining, n.Files.DeleteTenants) })
			n.Purger.Run(n.Draining, n.Host.Deletions)
		},
	}
}

// incompleteRestoreService must open after the store, and before any service that uses the registry.
func (n *Node) incompleteRestoreService() service {
	var restoredTo time.Time
	var marked bool
	return service{
		Open: func() (err error) {
			if restoredTo, marked, err = datadir.IncompleteRestore(n.Config.DataDir); err != nil {
				return err
			}
			cutoff, err := rollback.LoadSessionCutoff(n.DB, n.Config.Clock, n.Log, marked)
			n.registry = n.registry.WithSessionCutoff(cutoff)
			return err
		},
		Run: func() {
			if marked {
				n.rollback.AnnounceRestore(restoredTo)
			}
		},
	}
}

func (n *Node) rollbackService() service {
	return service{
		Open: func() error { return n.rollback.ReapplyAtStart() },
		Run:  func() { n.rollback.Finish() },
	}
}

// awaitRestoredSets keeps a restored replica set from serving clients until its erasures are reapplied. It opens the
// operator's listeners early, because the other sets need invitations.
func (n *Node) awaitRestoredSets() error {
	if !n.Host.Restoring() {
		return nil
	}
	if err := n.listenOperator(); err != nil {
		return err
	}
	n.rollback.Finish()
	return n.rollback.Ready()
}
