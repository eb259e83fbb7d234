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
	// inspectionDedupWindow is for how long looking at the same thing again is not recorded again.
	inspectionDedupWindow = 10 * time.Minute
	// pageSize is the length of a list, and maxPassed bounds the entities that are read for it. Some are
	// in no list, such as people who were erased.
	pageSize, maxPassed = 50, 1000
)

// recentInspections holds the inspections of the last few minutes.
type recentInspections struct {
	mu sync.Mutex // guards at, and is held while one is recorded
	at map[entity.AuditRecord]time.Time
}

func (t tenant) inspection(reason string, about entity.Ref) entity.AuditRecord {
	i := entity.AuditRecord{Operator: t.operator, Tenant: t.name, Reason: reason}
	if about.ID != 0 {
		i.About = about.String()
	}
	return i
}

// recordInspection returns when it is durable that the operator looks at something.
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

// Name returns what an inspection was about as an operator writes it. Whoever has the id of an erased person
// now is somebody else.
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
	After uint64 `json:"after"` // next of the page before
}

// A page is a part of a list, in the order of the store.
type page[T any] struct {
	Items []T    `json:"items"`
	Next  uint64 `json:"next,omitempty"` // missing: this is the last page
}

// list returns a page of the entities of a kind. item returns nil for one that is left out.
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
	refs, err := entity.EntitiesAfter(rows, entity.Ref{Tenant: t.number, Kind: kind, ID: req.After}, maxPassed+1)
	err = errors.Join(err, rows.Close())
	for i := 0; i < len(refs) && err == nil; i++ {
		if len(p.Items) == pageSize || i == maxPassed {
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

// timeFromMillis converts Unix milliseconds; 0 becomes the zero time, which JSON leaves out.
func timeFromMillis(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
