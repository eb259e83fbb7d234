// Package doctor probes a server through its public addresses, as a client would. It backs `kith doctor`.
// The checks run inside the server, so that they use its real settings, user and sandbox.
package doctor

import (
	"fmt"
	"time"
)

// Timeout limits a run of all checks, which are concurrent.
const Timeout = 12 * time.Second

// A Request is the body of POST /admin/doctor. The response is a list of findings.
type Request struct {
	Tenant    string   `json:"tenant"`     // optional if the server has only one tenant
	Checks    []string `json:"checks"`     // names of the checks to run; empty for all
	Email     string   `json:"email"`      // optional recipient of a test email
	APNsToken string   `json:"apns_token"` // optional recipient of a test notification
}

// Status is the severity of a Finding.
type Status string

// Statuses of a Finding.
const (
	OK      Status = "ok"
	Skipped Status = "skipped" // the check does not apply
	Manual  Status = "manual"  // only the operator can check it
	Warning Status = "warning" // the server works, but is at risk
	Failed  Status = "failed"  // something does not work for users
)

// A Finding is one result of a check.
type Finding struct {
	Check  string `json:"check"`
	Status Status `json:"status"`
	Detail string `json:"detail"`
	Fix    string `json:"fix,omitempty"` // set for warnings and failures
}

// Findingf returns a Finding with this status and a formatted detail.
func (s Status) Findingf(format string, args ...any) Finding {
	return Finding{Status: s, Detail: fmt.Sprintf(format, args...)}
}

// WithFix returns f with advice for the operator.
func (f Finding) WithFix(fix string) Finding {
	f.Fix = fix
	return f
}
