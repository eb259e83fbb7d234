package server

import (
	"github.com/dustin/go-humanize"

	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/internal/doctor"
	"kith.example/internal/monitor"
	"kith.example/storage/objects"
)

// StoreID identifies the store. Its backups, its restored copies and all nodes of a cluster have the same ID.
func (n *Node) StoreID() string { return storeID(n.DB) }

// backupRisk describes why losing the data disk would lose all data. It returns nil if backups are elsewhere.
func (n *Node) backupRisk() (risk *monitor.Notice, accepted bool) {
	const fix = "If that disk fails, all data is lost. Set backup.s3, or set backup.dir to another disk. To accept the risk, set backup.accept = "
	c := n.Config.Backup
	switch {
	case !n.wantsBackups():
		return &monitor.Notice{What: "Backups are off, so the data is on only one disk", Why: fix + `"none".`, Page: "backups"}, c.Accept == backup.AcceptNone
	case !c.S3.Set() && datadir.OnSameDisk(n.BackupDir, n.Config.DataDir):
		return &monitor.Notice{What: "Backups are on the same disk as the data", Why: fix + `"data-disk".`, Page: "backups"}, c.Accept != ""
	}
	return nil, false
}

// destinationNotices returns the console's warning about a backupRisk. A server that only this machine can reach is
// used for development, so only kith doctor reports it.
func (n *Node) destinationNotices() []monitor.Notice {
	if risk, accepted := n.backupRisk(); risk != nil && !accepted && n.Config.IsPublic() && !n.Config.Rehearsal {
		return []monitor.Notice{*risk}
	}
	return nil
}

func (d diagnosis) checkBackups() findings {
	if d.Config.Rehearsal {
		return findings{doctor.Skipped.Findingf("A rehearsal ignores [backup].")}
	}
	if _, err := d.listBackups(d.ctx); err != nil {
		return findings{doctor.Failed.Findingf("Cannot %v.", err).WithFix("Check backup.dir or backup.s3.")}
	}
	all := d.checkDestination()
	if len(all) > 0 && all[0].Status == doctor.Failed {
		return append(all, findingsOf(doctor.Warning, d.backupNotices())...)
	}
	switch notices, last := d.backupNotices(), d.lastBackup(); {
	case len(notices) > 0:
		return append(all, findingsOf(doctor.Warning, notices)...)
	case !d.newestSafeCommit().IsZero():
		age := humanize.RelTime(d.newestSafeCommit(), d.Host.Now(), "ago", "ahead")
		return append(all, doctor.OK.Findingf("The newest commit in %s is from %s.", d.backups.Destination(), age))
	case !last.IsZero():
		return append(all, doctor.OK.Findingf("The last backup is from %s.", humanize.RelTime(last, d.Host.Now(), "ago", "ahead")))
	case d.wantsBackups():
		return append(all, doctor.Warning.Findingf("The first backup has not finished.").WithFix("Wait a minute, or run kith backup."))
	}
	return all
}

// checkDestination tests that the server can write its backups, and that they would survive the data disk.
func (d diagnosis) checkDestination() findings {
	switch risk, accepted := d.backupRisk(); {
	case accepted:
		return findings{doctor.Skipped.Findingf("%s. You accepted this with backup.accept.", risk.What)}
	case risk != nil:
		return findingsOf(doctor.Failed, []monitor.Notice{*risk})
	case d.Config.Backup.S3.Set():
		return d.checkBucket("backup.s3", d.Config.Backup.S3)
	}
	if err := backup.ProbeDir(d.BackupDir); err != nil {
		return findings{doctor.Failed.Findingf("Cannot write backups: %v.", err).
			WithFix("Mount the disk, and give the directory to the server's user. With systemd, add it to ReadWritePaths.")}
	}
	return nil
}

func (d diagnosis) checkFiles() findings {
	if !d.Config.Files.S3.Set() || d.Config.Rehearsal {
		return findings{doctor.Skipped.Findingf("This server writes no uploaded files to a bucket (files.s3).")}
	}
	if problems := d.checkBucket("files.s3", d.Config.Files.S3); problems != nil {
		return problems
	}
	return findings{doctor.OK.Findingf("The bucket stores and deletes files.")}
}

// checkBucket returns the problems of the bucket in a section of the configuration.
func (d diagnosis) checkBucket(section string, c objects.S3Config) findings {
	keepsDeleted, err := objects.Probe(d.ctx, c)
	switch {
	case err != nil:
		return findings{doctor.Failed.Findingf("Cannot use the bucket %s: %v.", c.Bucket, err).WithFix("Check " + section + ".")}
	case keepsDeleted:
		return findings{doctor.Warning.Findingf("The bucket %s keeps deleted data as old versions.", c.Bucket).WithFix(objects.VersionsAdvice)}
	}
	return nil
}
