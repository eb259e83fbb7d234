package console

import (
	"errors"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// pageSize is the number of items per page. maxScanned limits the entities scanned per page, including
// skipped ones such as erased users.
const pageSize, maxScanned = 50, 1000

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

// A page is one page of a list, in storage order.
type page[T any] struct {
	Items []T    `json:"items"`
	Next  uint64 `json:"next,omitempty"` // omitted on the last page
}

// list returns a page of entities of the given kind. item returns nil to skip an entity.
func list[T any](c *Console, operator string, req listRequest, kind pb.Kind, action string, item func(*entity.View) *T) (page[*T], error) {
	p := page[*T]{Items: []*T{}}
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.auditView(action, "", "")
	}
	if err != nil {
		return p, err
	}
	last := entity.Ref{Tenant: t.number, Kind: kind, ID: req.After}
	for scanned := 0; err == nil; scanned++ {
		rows := c.Host.ClusterView()
		var next []entity.Ref
		next, err = entity.EntitiesAfter(rows, last, 1) // Reading ahead would cost an RPC per entity of another set.
		if err = errors.Join(err, rows.Close()); err != nil || len(next) == 0 {
			break
		}
		if len(p.Items) == pageSize || scanned == maxScanned {
			p.Next = last.ID
			break
		}
		last = next[0]
		err = c.browse(last, func(v *entity.View) {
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
