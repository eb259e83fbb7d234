package console

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/internal/backup"
	"kith.example/internal/legal"
)

const (
	// statsRows is the number of rows that one request counts, so counting stops when the page is closed.
	// 250,000 rows take about 50 ms (BenchmarkCrowd).
	statsRows = 250_000
	// statsTTL is the cache lifetime of a finished count, multiplied by the number of requests that it
	// took. Larger stores are therefore recounted less often.
	statsTTL = 10 * time.Second
	// maxBackups limits the backups on the page.
	maxBackups = 100
)

// tableStats holds the progress and results of counting each table's rows.
type tableStats struct {
	mu sync.Mutex // guards the fields below; held while counting
	entity.TableStats
	pieces int
	at     time.Time // when the last batch was counted
}

type tables struct {
	Counted float64   `json:"counted"` // fraction of the store counted; sizes are estimates until it reaches 1
	At      time.Time `json:"at"`
	Tables  []table   `json:"tables"` // totals across all tenants, largest first
}

type table struct {
	Name     string `json:"name"`
	Rows     int64  `json:"rows"`
	Bytes    int64  `json:"bytes"`
	Purpose  string `json:"purpose"`
	Kept     string `json:"kept"` // retention under the requested tenant's policy
	Exported bool   `json:"exported"`
	Erased   bool   `json:"erased"`
}

func (c *Console) storage(operator string, req tenantRequest) (all tables, err error) {
	t, err := c.tenant(operator, req)
	if err != nil {
		return all, err
	}
	n := &c.stats
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.Done && time.Since(n.at) > time.Duration(n.pieces)*statsTTL {
		n.TableStats = entity.TableStats{}
		n.pieces = 0
	}
	if !n.Done {
		rows := c.Host.ClusterView()
		err = errors.Join(n.Count(rows, statsRows), rows.Close())
		n.at = time.Now()
		n.pieces++
	}
	all.At = n.at.UTC()
	all.Counted = float64(n.Shards) / (entity.Shards + 1)
	if n.Done { // The server's own rows come last.
		all.Counted = 1
	}
	for name, d := range c.Host.Registry.TableSchemas() {
		size := n.Size(d)
		pol := t.policy
		all.Tables = append(all.Tables, table{name, size.Rows, size.Bytes, d.Purpose, retentionText(d, pol), d.Export != "", isErasedWithUser(name, d, pol)})
	}
	slices.SortFunc(all.Tables, func(a, b table) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	return all, err
}

// retentionText describes a table's maximum retention, reusing the user-facing wording where it exists.
func retentionText(d *pb.Table, pol *policy.Policy) string {
	switch {
	case d.Keep == "" && d.At != "":
		return "Until it expires, if an expiration is set"
	case d.Keep == "" && d.Retention == pb.Table_WITH_ENTITY && d.Export == "":
		return "No time limit"
	}
	return strings.Replace(legal.RetentionOf(d, pol), "your", "the", 1)
}

// isErasedWithUser reports whether erasing a user deletes that user's rows in the table.
func isErasedWithUser(name string, d *pb.Table, pol *policy.Policy) bool {
	return d.Erase == pb.Erase_DELETE || name == "Log" && policy.KeyOf("account_delete_messages").Value(pol) == true
}

// BackupStatus is the data for the console's Backups page.
type BackupStatus struct {
	Destination string        `json:"destination"`
	Schedule    string        `json:"schedule"`
	Last        time.Time     `json:"last,omitzero"` // the newest successful backup of any node
	Next        time.Time     `json:"next,omitzero"`
	Error       string        `json:"error,omitempty"` // why the list may be incomplete
	Continuous  bool          `json:"continuous"`
	SafeCommit  time.Time     `json:"safe_commit,omitzero"` // the newest commit that a restore would reach; zero on a follower
	LagSeconds  int           `json:"lag_seconds"`          // how long commits or files have waited
	Total       int           `json:"total"`
	Backups     []backup.Info `json:"backups"` // newest first
}

func (c *Console) backups(string, none) (BackupStatus, error) {
	status := c.Backups()
	status.Total = len(status.Backups)
	status.Backups = status.Backups[:min(len(status.Backups), maxBackups)]
	return status, nil
}
