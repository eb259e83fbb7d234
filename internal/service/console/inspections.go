package console

import (
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

const (
	// inspectionDedupWindow is the period in which repeated views of the same data share one audit record.
	inspectionDedupWindow = 10 * time.Minute
	// pageSize is the number of items per page. maxScanned limits the entities scanned per page, including
	// skipped ones such as erased users.
	pageSize, maxScanned = 50, 1000
)

// recentInspections holds recent audit records for deduplication.
type recentInspections struct {
	mu sync.Mutex // guards at; held while writing a record
	at map[entity.AuditRecord]time.Time
}

func (t tenant) inspection(reason string, about entity.Ref) entity.AuditRecord {
	i := entity.AuditRecord{Operator: t.operator, Tenant: t.name, Reason: reason}
	if about.ID != 0 {
		i.About = about.String()
	}
	return i
}

// recordInspection writes an audit record of the operator's access and waits until it is durable.
func (t tenant) recordInspection(reason string, about entity.Ref) error {
	i, l := t.inspection(reason, about), &t.recent
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.at == nil {
		l.at = map[entity.AuditRecord]time.Time{}
	}
	maps.DeleteFunc(l.at, func(_ entity.AuditRecord, at time.Time) bool { return time.Since(at) > inspectionDedupWindow })
	if _, recorded := l.at[i]; recorded {
		return nil
	}
	err := t.Host.RecordAudit(i)
	if err == nil {
		l.at[i] = time.Now()
	}
	return err
}

// Name returns the subject of an audit record as "u:<user id>" or "c:<conversation id>". It returns "a
// former user" for an erased user, even if a new account has reused the ID.
func (c *Console) Name(i entity.AuditRecord) string {
	ref, ok := entity.ParseRef(i.About)
	switch {
	case !ok:
		return ""
	case ref.Kind == pb.Kind_CONVERSATION:
		return fmt.Sprint("c:", ref.ID)
	}
	name := "a former user"
	if c.Host.Policy(ref.Tenant) != nil {
		_ = c.browse(ref, func(v *entity.View) { // One damaged row must not hide all records.
			if account, _ := user.Accounts.Get(v); account.GetUserId() != "" && account.ClaimedAt <= i.At.UnixMilli() {
				name = "u:" + account.UserId
			}
		})
	}
	return name
}

func (c *Console) browse(ref entity.Ref, look func(*entity.View)) error {
	rows := c.Host.Storage.Snapshot()
	if out := c.Host.Registry.Browse(rows, ref, c.Host.Policy(ref.Tenant), look); out.Err != nil {
		return errors.Join(out.Err, rows.Close())
	}
	return rows.Close()
}

// A listRequest asks for a page of a list.
type listRequest struct {
	tenantRequest
	After uint64 `json:"after"` // the previous page's Next
}

// A page is one page of a list, in storage order.
type page[T any] struct {
	Items []T    `json:"items"`
	Next  uint64 `json:"next,omitempty"` // omitted on the last page
}

// list returns a page of entities of the given kind. item returns nil to skip an entity.
func list[T any](c *Console, operator string, req listRequest, kind pb.Kind, reason string, item func(*entity.View) *T) (page[*T], error) {
	p := page[*T]{Items: []*T{}}
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.recordInspection(reason, entity.Ref{})
	}
	if err != nil {
		return p, err
	}
	rows := c.Host.Storage.Snapshot()
	refs, err := entity.EntitiesAfter(rows, entity.Ref{Tenant: t.number, Kind: kind, ID: req.After}, maxScanned+1)
	err = errors.Join(err, rows.Close())
	for i := 0; i < len(refs) && err == nil; i++ {
		if len(p.Items) == pageSize || i == maxScanned {
			p.Next = refs[i-1].ID
			break
		}
		err = c.browse(refs[i], func(v *entity.View) {
			if one := item(v); one != nil {
				p.Items = append(p.Items, one)
			}
		})
	}
	return p, err
}

// timeFromMillis converts Unix milliseconds to a time. Zero becomes the zero time, which omitzero fields
// omit.
func timeFromMillis(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
