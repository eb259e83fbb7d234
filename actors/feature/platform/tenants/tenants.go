// Package tenants implements the tenant registry: the entity that has a row for each tenant that was
// created at run time. The server validates names and settings before it calls the registry, and every
// node follows the rows with entity.ReadStoredTenants.
package tenants

import (
	"cmp"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature registers the Tenants service.
var Feature = entity.Feature{Name: "tenants", Parts: []entity.Part{
	entity.Command(create),
	entity.Command(set),
	entity.Command(suspend),
	entity.Command(resume),
	entity.Command(expire),
	entity.Command(deleteTenant),
	entity.Command(finishDeletion),
	entity.Query(list),
}}

const (
	// maxSuspension is how long a tenant can stay suspended before it is deleted.
	maxSuspension = 183 * 24 * time.Hour
	// maxTenants limits the active and suspended tenants, which every node holds in memory.
	maxTenants = 100_000
	// maxPage and maxPageBytes limit a page of Tenants.List.
	maxPage, maxPageBytes = 500, 256 << 10
)

var (
	tenants   = entity.TableBy[pb.StoredTenantKey]()
	byName    = entity.TableBy[pb.TenantByNameKey]()
	byApp     = entity.TableBy[pb.TenantByAppKey]()
	byVersion = entity.TableBy[pb.TenantByVersionKey]()
	counts    = entity.OneRow[pb.TenantCounts]()
)

func create(tx *entity.Tx, req *pb.CreateTenantRequest) (*pb.CreateTenantResponse, error) {
	if err := checkNumber(req.Tenant.GetNumber()); err != nil {
		return nil, err
	}
	row := proto.CloneOf(req.Tenant)
	count := counts.Edit(tx)
	name := pb.TenantByNameKey{Name: row.Name}
	app := pb.TenantByAppKey{Org: row.Org, App: row.App}
	switch {
	case byName.Has(tx, name):
		return nil, errNameTaken.With(row.Name)
	case byApp.Has(tx, app):
		return nil, errAppKeyTaken.With(row.Org, row.App)
	case tenants.Has(tx, pb.StoredTenantKey{Number: row.Number}):
		return nil, ErrNumberTaken
	case count.Tenants >= maxTenants:
		return nil, errTooManyTenants.With(maxTenants)
	}
	count.Tenants++
	counts.Put(tx, count)
	byName.Put(tx, name, &pb.TenantByName{Number: row.Number})
	byApp.Put(tx, app, &pb.TenantByApp{Number: row.Number})
	row.CreatedAt = tx.Now().UnixMilli()
	putInState(tx, row, pb.StoredTenant_ACTIVE)
	return &pb.CreateTenantResponse{}, nil
}

func set(tx *entity.Tx, req *pb.SetTenantRequest) (*pb.SetTenantResponse, error) {
	row := edit(tx, req.Number)
	switch {
	case !Exists(row):
		return nil, errTenantDeleted
	case row.Version != req.Version:
		return nil, ErrChanged
	}
	row.Profile = req.Profile
	row.Settings = req.Settings
	put(tx, row)
	return &pb.SetTenantResponse{}, nil
}

func suspend(tx *entity.Tx, req *pb.SuspendTenantRequest) (*pb.SuspendTenantResponse, error) {
	row := edit(tx, req.Number)
	if !Exists(row) {
		return nil, errTenantDeleted
	}
	if row.State == pb.StoredTenant_ACTIVE {
		row.DeleteAt = tx.MaxNow().Add(maxSuspension).UnixMilli()
		awaitExpiry(tx, row)
		putInState(tx, row, pb.StoredTenant_SUSPENDED)
	}
	return &pb.SuspendTenantResponse{}, nil
}

func resume(tx *entity.Tx, req *pb.ResumeTenantRequest) (*pb.ResumeTenantResponse, error) {
	row := edit(tx, req.Number)
	if !Exists(row) {
		return nil, errTenantDeleted
	}
	if row.State == pb.StoredTenant_SUSPENDED {
		row.DeleteAt = 0
		tx.CancelTimer(timerKey(row), &pb.ExpireTenantRequest{})
		putInState(tx, row, pb.StoredTenant_ACTIVE)
	}
	return &pb.ResumeTenantResponse{}, nil
}

func expire(tx *entity.Tx, req *pb.ExpireTenantRequest) (*pb.ExpireTenantResponse, error) {
	switch row := edit(tx, req.Number); {
	case row.State != pb.StoredTenant_SUSPENDED:
	case awaitExpiry(tx, row):
		remove(tx, row)
	default:
		put(tx, row)
	}
	return &pb.ExpireTenantResponse{}, nil
}

func deleteTenant(tx *entity.Tx, req *pb.DeleteTenantRequest) (*pb.DeleteTenantResponse, error) {
	if err := checkNumber(req.Number); err != nil {
		return nil, err
	}
	if row := edit(tx, req.Number); row.State != pb.StoredTenant_DELETING && row.State != pb.StoredTenant_DELETED {
		remove(tx, row)
	}
	return &pb.DeleteTenantResponse{}, nil
}

func finishDeletion(tx *entity.Tx, req *pb.FinishTenantDeletionRequest) (*pb.FinishTenantDeletionResponse, error) {
	if edit(tx, req.Number).State == pb.StoredTenant_DELETING {
		putInState(tx, &pb.StoredTenant{Number: req.Number}, pb.StoredTenant_DELETED)
	}
	return &pb.FinishTenantDeletionResponse{}, nil
}

func list(v *entity.View, req *pb.ListTenantsRequest) (*pb.ListTenantsResponse, error) {
	count, _ := counts.Get(v)
	page := &pb.ListTenantsResponse{Total: count.GetTenants()}
	bytes := 0
	// Names are printable ASCII, so these two bytes sort before and after every character.
	from := max(req.Prefix, req.After+"\x01")
	to := req.Prefix + "\x7f"
	for _, named := range byName.ScanRange(v, pb.TenantByNameKey{Name: min(from, to)}, pb.TenantByNameKey{Name: to}) {
		page.More = len(page.Tenants) == int(min(cmp.Or(req.Limit, maxPage), maxPage)) || bytes >= maxPageBytes
		if page.More {
			break
		}
		row := edit(v, named.Number)
		page.Tenants = append(page.Tenants, row)
		bytes = bytes + proto.Size(row)
	}
	return page, nil
}

// Exists reports whether a tenant is active or suspended.
func Exists(row *pb.StoredTenant) bool {
	return row.State == pb.StoredTenant_ACTIVE || row.State == pb.StoredTenant_SUSPENDED
}

// checkNumber protects the data of configured tenants.
func checkNumber(number uint32) error {
	if !entity.Tenant(number).IsStored() {
		return entity.ErrFieldInvalid.With("number", "must be the number of a stored tenant")
	}
	return nil
}

// edit returns a copy of a tenant's row. For an unknown tenant, the row has only the number.
func edit(v entity.Viewer, number uint32) *pb.StoredTenant {
	row := tenants.Edit(v, pb.StoredTenantKey{Number: number})
	row.Number = number
	return row
}

// awaitExpiry reports whether a suspended tenant is due for deletion, and otherwise sets its timer. It
// adjusts row.DeleteAt after a restore or a clock correction.
func awaitExpiry(tx *entity.Tx, row *pb.StoredTenant) (due bool) {
	end, due := tx.WaitUntilWithKey(timerKey(row), time.UnixMilli(row.DeleteAt), maxSuspension, &pb.ExpireTenantRequest{Number: row.Number})
	row.DeleteAt = end.UnixMilli()
	return due
}

func timerKey(row *pb.StoredTenant) entity.Key {
	return pb.StoredTenantKey{Number: row.Number}.AppendTo(nil)
}

// remove frees a tenant's name and app key, drops its settings, and marks its data for deletion.
func remove(tx *entity.Tx, row *pb.StoredTenant) {
	if Exists(row) {
		count := counts.Edit(tx)
		count.Tenants--
		counts.Put(tx, count)
		byName.Delete(tx, pb.TenantByNameKey{Name: row.Name})
		byApp.Delete(tx, pb.TenantByAppKey{Org: row.Org, App: row.App})
		tx.CancelTimer(timerKey(row), &pb.ExpireTenantRequest{})
	}
	putInState(tx, &pb.StoredTenant{Number: row.Number, Name: row.Name}, pb.StoredTenant_DELETING)
}

func putInState(tx *entity.Tx, row *pb.StoredTenant, state pb.StoredTenant_State) {
	row.State = state
	row.ChangedAt = tx.Now().UnixMilli()
	put(tx, row)
}

// put stores a tenant's row with the next version.
func put(tx *entity.Tx, row *pb.StoredTenant) {
	key := pb.StoredTenantKey{Number: row.Number}
	count := counts.Edit(tx)
	if old, ok := tenants.Get(tx, key); ok {
		byVersion.Delete(tx, pb.TenantByVersionKey{Version: old.Version})
	}
	count.Version = tx.Increment(count.Version)
	row.Version = count.Version
	counts.Put(tx, count)
	byVersion.Put(tx, pb.TenantByVersionKey{Version: row.Version}, &pb.TenantByVersion{Number: row.Number})
	tenants.Put(tx, key, row)
}
