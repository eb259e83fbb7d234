package cli

import (
	"bufio"
	"context"
	"io"
	"os"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/datadir"
)

// maxHeartbeatAge is how recently a log must have been up to date to count as complete without the operator's word.
const maxHeartbeatAge = 3 * backup.HeartbeatInterval

// findMissingEnd returns why the log may lack revocations that no gap reveals, or "". If only the operator can know, it
// asks them, provided that they are at a terminal.
func (c *RestoreCmd) findMissingEnd(ctx context.Context, p *restorePoint, terminal io.Writer) (string, error) {
	b := p.backup
	switch {
	case b.History == "":
		return "this backup has no log", nil
	case len(p.laterHistories()) > 0:
		return "the server was restored again after this backup, and has had another log since", nil
	}
	heartbeat, isTruncated, err := p.repo.LogOf(b).LastHeartbeat(ctx, b)
	if err != nil {
		return "", err
	}
	reason := "the log was last up to date at " + backup.FormatTime(heartbeat) + ", and the server may have run since"
	switch {
	case isTruncated:
		return "the last segments of the log are missing", nil
	case !p.isOriginal():
		reason = "the server wrote its backups to " + b.Destination + ", and this copy may be older"
	case time.Since(heartbeat).Abs() <= maxHeartbeatAge:
		return "", nil
	}
	if c.KeepSessions || c.Salvage || c.JSON || !isInteractive(os.Stdin) {
		return reason, nil
	}
	var answer string
	ask := &prompter{in: bufio.NewScanner(os.Stdin), out: terminal, interactive: true}
	ask.ask(&answer, stoppedQuestion(heartbeat))
	if answer == "yes" {
		return "", nil
	}
	return reason, ask.err
}

func stoppedQuestion(heartbeat time.Time) question {
	return question{
		flag:  "keep-sessions",
		label: "Did the server stop then? (yes or no)",
		help: "This backup was last up to date at " + heartbeat.UTC().Format("2006-01-02 15:04") + " UTC. If the server kept running after that, " +
			"later sign-outs are missing, and all users must sign in again. Answer no if you do not know.",
		defaultValue: "no",
		valid:        func(s string) bool { return s == "yes" || s == "no" },
	}
}

// isOriginal reports whether the backup is where the server wrote it.
func (p *restorePoint) isOriginal() bool {
	if p.backup.InBucket() {
		return p.backup.Destination == p.repo.Destination()
	}
	return datadir.SameFolder(p.backup.Destination, p.repo.Dir)
}
