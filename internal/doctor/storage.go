package doctor

import (
	"github.com/dustin/go-humanize"

	"kith.example/internal/backup"
	"kith.example/internal/monitor"
	"kith.example/storage/objects"
)

func (d diagnosis) checkBackups() findings {
	if d.Config.Rehearsal {
		return findings{Skipped.Findingf("A rehearsal ignores [backup].")}
	}
	if _, err := d.Backups.List(d.ctx); err != nil {
		return findings{Failed.Findingf("Cannot %v.", err).WithFix("Check backup.dir or backup.s3.")}
	}
	all := d.checkDestination()
	if len(all) > 0 && all[0].Status == Failed {
		return append(all, findingsOf(Warning, d.Backups.Notices())...)
	}
	switch notices, last := d.Backups.Notices(), d.Backups.Last(); {
	case len(notices) > 0:
		return append(all, findingsOf(Warning, notices)...)
	case !d.Backups.NewestSafeCommit().IsZero():
		age := humanize.RelTime(d.Backups.NewestSafeCommit(), d.Host.Now(), "ago", "ahead")
		return append(all, OK.Findingf("The newest commit in %s is from %s.", d.Backups.Repository.Destination(), age))
	case !last.IsZero():
		return append(all, OK.Findingf("The last backup is from %s.", humanize.RelTime(last, d.Host.Now(), "ago", "ahead")))
	case d.Backups.IsOn():
		return append(all, Warning.Findingf("The first backup has not finished.").WithFix("Wait a minute, or run kith backup."))
	}
	return all
}

// checkDestination tests that the server can write its backups, and that they would survive the data disk.
func (d diagnosis) checkDestination() findings {
	switch risk, accepted := d.Backups.Risk(); {
	case accepted:
		return findings{Skipped.Findingf("%s. You accepted this with backup.accept.", risk.What)}
	case risk != nil:
		return findingsOf(Failed, []monitor.Notice{*risk})
	case d.Config.Backup.S3.Set():
		return d.checkBucket("backup.s3", d.Config.Backup.S3)
	}
	if err := backup.ProbeDir(d.Backups.Repository.Dir); err != nil {
		return findings{Failed.Findingf("Cannot write backups: %v.", err).
			WithFix("Mount the disk, and give the directory to the server's user. With systemd, add it to ReadWritePaths.")}
	}
	return nil
}

func (d diagnosis) checkFiles() findings {
	if !d.Config.Files.S3.Set() || d.Config.Rehearsal {
		return findings{Skipped.Findingf("This server writes no uploaded files to a bucket (files.s3).")}
	}
	if problems := d.checkBucket("files.s3", d.Config.Files.S3); problems != nil {
		return problems
	}
	return findings{OK.Findingf("The bucket stores and deletes files.")}
}

// checkBucket returns the problems of the bucket in a section of the configuration.
func (d diagnosis) checkBucket(section string, c objects.S3Config) findings {
	keepsDeleted, err := objects.Probe(d.ctx, c)
	switch {
	case err != nil:
		return findings{Failed.Findingf("Cannot use the bucket %s: %v.", c.Bucket, err).WithFix("Check " + section + ".")}
	case keepsDeleted:
		return findings{Warning.Findingf("The bucket %s keeps deleted data as old versions.", c.Bucket).WithFix(objects.VersionsAdvice)}
	}
	return nil
}
