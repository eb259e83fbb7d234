package console

import (
	"errors"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// pageSize is the number of items per page.
	pageSize = 50
	// maxScanned limits the entities scanned per page, including skipped ones such as erased users and those that do not
	// match a search.
	maxScanned = 10_000
	// scanTimeout ends a page early if the disk or another replica set is slow.
	scanTimeout = 2 * time.Second
)

func (c *Console) browse(ref entity.Ref, look func(*entity.View)) error {
	rows := c.Host.ClusterView()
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

// A Page is one page of a list, in storage order. It may be empty although more pages follow.
type Page[T any] struct {
	Items []T    `json:"items"`
	Next  uint64 `json:"next,omitempty"` // omitted on the last page
}

// list audits a view, and returns a page of entities of the given kind. item returns nil to skip an entity.
func list[T any](c *Console, operator string, req listRequest, kind pb.Kind, action string, item func(*entity.View) *T) (Page[*T], error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.auditView(action, "", "")
	}
	if err != nil {
		return Page[*T]{}, err
	}
	return scan(t, kind, req.After, item)
}

func scan[T any](t tenant, kind pb.Kind, after uint64, item func(*entity.View) *T) (p Page[*T], err error) {
	rows := t.Host.ClusterView()
	defer func() { err = errors.Join(err, rows.Close()) }()
	p.Items = []*T{}
	last := entity.Ref{Tenant: t.number, Kind: kind, ID: after}
	deadline := time.Now().Add(scanTimeout)
	for scanned := 0; ; scanned++ {
		next, err := entity.EntitiesAfter(rows, last, 1) // Reading ahead would cost an RPC per entity of another set.
		if err != nil || len(next) == 0 {
			return p, err
		}
		if len(p.Items) == pageSize || scanned == maxScanned || scanned > 0 && time.Now().After(deadline) {
			p.Next = last.ID
			return p, nil
		}
		last = next[0]
		out := t.Host.Registry.Browse(rows, last, t.policy, func(v *entity.View) {
			if one := item(v); one != nil {
				p.Items = append(p.Items, one)
			}
		})
		if out.Err != nil {
			return p, out.Err
		}
	}
}

// timeFromMillis converts Unix milliseconds to a time. Zero becomes the zero time, which omitzero fields
// omit.
func timeFromMillis(ms int64) time.Time {
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}
