package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature/messaging/files"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
)

const (
	// maxConsumers is the length of each list in FileUsage.
	maxConsumers = 20
	// encryptedBatch limits the encrypted files that one scan selects for removal, and so its memory.
	encryptedBatch = 10_000
)

// A FileUsageRequest is the body of POST /admin/files/usage.
type FileUsageRequest struct {
	Tenant string `json:"tenant"` // default: the tenant that stores the most
}

// FileUsage is the response of POST /admin/files/usage. Sizes are in bytes, and lists start with the largest item.
type FileUsage struct {
	FreeBytes uint64        `json:"free_bytes"` // what files can still use of this node's disk
	Tenants   []TenantFiles `json:"tenants"`

	// The remaining fields describe one tenant.
	Tenant         string          `json:"tenant"`
	Accounts       []AccountFiles  `json:"accounts"`
	EvidenceBytes  uint64          `json:"evidence_bytes"` // includes the uploads of erased accounts
	EncryptedBytes uint64          `json:"encrypted_bytes"`
	Encrypted      []EncryptedFile `json:"encrypted"`
}

// TenantFiles is the size of a tenant's files and unfinished uploads.
type TenantFiles struct {
	Name  string `json:"name"`
	Bytes uint64 `json:"bytes"`
}

// AccountFiles is the size of an account's files and unfinished uploads.
type AccountFiles struct {
	ID       string `json:"id"`
	Bytes    uint64 `json:"bytes"` // includes BotBytes
	BotBytes uint64 `json:"bot_bytes"`

	// EvidenceBytes is the size of the reported files that cases keep. Those not yet deleted are also in Bytes.
	EvidenceBytes uint64 `json:"evidence_bytes"`
}

func (a AccountFiles) heldBytes() uint64 { return max(a.Bytes, a.EvidenceBytes) }

// An EncryptedFile is an attachment of an encrypted chat.
type EncryptedFile struct {
	ID      string    `json:"id"`
	Bytes   uint64    `json:"bytes"`
	Expires time.Time `json:"expires"`
}

// A RemoveFilesRequest is the body of POST /admin/files/remove. Set exactly one of User, All, EncryptedID and Encrypted.
type RemoveFilesRequest struct {
	Tenant      string `json:"tenant"`
	User        string `json:"user,omitempty"`         // the files of a user and their bots
	All         bool   `json:"all,omitempty"`          // the files of the whole tenant
	EncryptedID string `json:"encrypted_id,omitempty"` // one encrypted file
	Encrypted   string `json:"encrypted,omitempty"`    // "oldest" or "largest": encrypted files in that order, until Bytes are removed
	Bytes       uint64 `json:"bytes,omitempty"`

	// Evidence makes User or All remove the copies that cases keep, instead of the accounts' own files.
	Evidence bool `json:"evidence,omitempty"`
}

// RemovedFiles is the response of POST /admin/files/remove.
type RemovedFiles struct {
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
}

var encryptedOrders = map[string]func(a, b EncryptedFile) int{
	"largest": func(a, b EncryptedFile) int { return cmp.Compare(b.Bytes, a.Bytes) },
	"oldest":  func(a, b EncryptedFile) int { return a.Expires.Compare(b.Expires) },
}

// A topList keeps the first items of a sequence in some order.
type topList[T any] struct {
	limit   int
	compare func(a, b T) int
	items   []T
}

func (l *topList[T]) add(item T) {
	l.items = append(l.items, item)
	if len(l.items) == 2*l.limit {
		l.items = l.sorted()
	}
}

func (l *topList[T]) sorted() []T {
	slices.SortStableFunc(l.items, l.compare)
	return append([]T{}, l.items[:min(len(l.items), l.limit)]...)
}

// fileUsage scans the accounts of one tenant, so unlike other requests, it takes longer in a large store.
func (c *Console) fileUsage(operator string, req FileUsageRequest) (u FileUsage, err error) {
	if u.FreeBytes, err = c.DiskRoom(); err != nil {
		return u, err
	}
	if u.Tenants, err = c.largestTenants(); err != nil {
		return u, err
	}
	if req.Tenant == "" && len(u.Tenants) > 0 {
		req.Tenant = u.Tenants[0].Name
	}
	t, err := c.tenant(operator, tenantRequest(req))
	if err != nil {
		return u, err
	}
	if err := t.auditView("user.list", "", "by storage use"); err != nil {
		return u, err
	}
	accounts := topList[AccountFiles]{limit: maxConsumers, compare: func(a, b AccountFiles) int { return cmp.Compare(b.heldBytes(), a.heldBytes()) }}
	err = t.scanAccounts(func(a files.Account) {
		if a.Owner == 0 {
			accounts.add(AccountFiles{a.ID, a.Bytes + a.BotBytes, a.BotBytes, a.EvidenceBytes})
		}
	})
	largest := topList[EncryptedFile]{limit: maxConsumers, compare: encryptedOrders["largest"]}
	err = errors.Join(err, t.scanEncrypted(func(f EncryptedFile) {
		u.EncryptedBytes += f.Bytes
		largest.add(f)
	}))
	seen := map[string]bool{}
	err = errors.Join(err, t.scanEvidence(func(f files.EvidenceFile) {
		if !seen[f.Ref] {
			seen[f.Ref] = true
			u.EvidenceBytes += f.Bytes
		}
	}))
	u.Tenant = t.name
	u.Accounts = accounts.sorted()
	u.Encrypted = largest.sorted()
	return u, err
}

func (c *Console) largestTenants() ([]TenantFiles, error) {
	top := topList[TenantFiles]{limit: maxConsumers, compare: func(a, b TenantFiles) int { return cmp.Compare(b.Bytes, a.Bytes) }}
	rows := c.Host.ClusterView()
	for _, t := range c.Host.Served.All() {
		bytes, err := files.TenantBytes(c.Host.Registry, rows, t.Number, t.Policy)
		if err != nil {
			return nil, errors.Join(err, rows.Close())
		}
		if bytes > 0 || !t.Stored {
			top.add(TenantFiles{t.Name, bytes})
		}
	}
	return top.sorted(), rows.Close()
}

func (t tenant) scanAccounts(yield func(files.Account)) error {
	rows := t.Host.ClusterView()
	return errors.Join(files.Accounts(t.Host.Registry, rows, t.number, t.policy, yield), rows.Close())
}

func (t tenant) scanEvidence(yield func(files.EvidenceFile)) error {
	rows := t.Host.ClusterView()
	return errors.Join(files.EvidenceFiles(t.Host.Registry, rows, t.number, t.policy, yield), rows.Close())
}

func (t tenant) scanEncrypted(yield func(EncryptedFile)) error {
	rows := t.Host.ClusterView()
	err := files.EncryptedFiles(t.Host.Registry, rows, t.number, t.policy, func(id string, f *pb.EncryptedFile) {
		yield(EncryptedFile{id, f.Bytes, timeFromMillis(f.ExpiresAt)})
	})
	return errors.Join(err, rows.Close())
}

func (c *Console) removeFiles(operator string, req RemoveFilesRequest) (removed RemovedFiles, err error) {
	t, err := c.tenant(operator, tenantRequest{req.Tenant})
	if err != nil {
		return removed, err
	}
	detail, err := req.describe()
	if err != nil {
		return removed, err
	}
	if req.User != "" && !req.Evidence { // Evidence outlives its uploader's account.
		if err := t.requireUser(req.User); err != nil {
			return removed, err
		}
	}
	if err := t.Admin.Record(adminapi.OperatorAction{Operator: operator, Tenant: t.name, Action: "files.remove", User: req.User, Detail: detail}); err != nil {
		return removed, err
	}
	switch {
	case req.Evidence:
		number := entity.UserNumber(t.number, req.User)
		err = t.purgeEvidence(&removed, func(f files.EvidenceFile) bool { return req.All || f.Account == number || f.Uploader == number })
	case req.User != "":
		number := entity.UserNumber(t.number, req.User)
		err = t.purgeAccounts(&removed, func(a files.Account) bool { return a.Number == number || a.Owner == number })
	case req.All:
		err = t.removeEncrypted(&removed, encryptedOrders["largest"], func(EncryptedFile) bool { return true })
		err = errors.Join(err, t.purgeAccounts(&removed, func(files.Account) bool { return true }))
	case req.EncryptedID != "":
		err = t.removeEncrypted(&removed, encryptedOrders["largest"], func(f EncryptedFile) bool { return f.ID == req.EncryptedID })
		if err == nil && removed.Files == 0 {
			err = errConsoleFileNotFound.With(t.name)
		}
	default:
		err = t.removeEncrypted(&removed, encryptedOrders[req.Encrypted], func(EncryptedFile) bool { return removed.Bytes < req.Bytes })
	}
	return removed, err
}

// describe validates r, and returns the detail of its audit entry. That omits a file's ID, which authorizes downloads.
func (r RemoveFilesRequest) describe() (string, error) {
	switch r {
	case RemoveFilesRequest{Tenant: r.Tenant}, RemoveFilesRequest{Tenant: r.Tenant, Evidence: true}:
	case RemoveFilesRequest{Tenant: r.Tenant, User: r.User, Evidence: true}:
		return "the evidence files that the account and its bots uploaded", nil
	case RemoveFilesRequest{Tenant: r.Tenant, All: true, Evidence: true}:
		return "all evidence files of the tenant", nil
	case RemoveFilesRequest{Tenant: r.Tenant, User: r.User}:
		return "all files of the account and its bots", nil
	case RemoveFilesRequest{Tenant: r.Tenant, All: true}:
		return "all files of the tenant", nil
	case RemoveFilesRequest{Tenant: r.Tenant, EncryptedID: r.EncryptedID}:
		return "one encrypted file", nil
	case RemoveFilesRequest{Tenant: r.Tenant, Encrypted: r.Encrypted, Bytes: r.Bytes}:
		if encryptedOrders[r.Encrypted] != nil && r.Bytes > 0 {
			return fmt.Sprintf("%d bytes of the %s encrypted files", r.Bytes, r.Encrypted), nil
		}
	}
	return "", entity.ErrFieldInvalid.With("request",
		`must have exactly one of user, all, encrypted_id, or encrypted ("oldest" or "largest") with bytes; evidence requires user or all`)
}

// purgeAccounts removes the files of the selected accounts.
func (t tenant) purgeAccounts(removed *RemovedFiles, selected func(files.Account) bool) error {
	var numbers []uint64
	err := t.scanAccounts(func(a files.Account) {
		if selected(a) {
			numbers = append(numbers, a.Number)
		}
	})
	for len(numbers) > 0 && err == nil {
		var batch *pb.PurgeFilesResponse
		batch, err = callAsServer[*pb.PurgeFilesResponse](t, &pb.PurgeFilesRequest{Account: numbers[0]})
		removed.Files += uint64(batch.GetFiles())
		removed.Bytes += batch.GetBytes()
		if batch.GetFiles() < files.PurgeBatch {
			numbers = numbers[1:]
		}
	}
	return err
}

// purgeEvidence removes the selected files from their cases, except files under a legal hold.
func (t tenant) purgeEvidence(removed *RemovedFiles, selected func(files.EvidenceFile) bool) error {
	var all []files.EvidenceFile
	err := t.scanEvidence(func(f files.EvidenceFile) {
		if !f.Held && selected(f) {
			all = append(all, f)
		}
	})
	if err != nil {
		return err
	}
	for _, f := range all {
		purged, err := callAsServer[*pb.PurgeFilesResponse](t, &pb.PurgeEvidenceRequest{CaseId: f.Case, Ref: f.Ref})
		if err != nil {
			return err
		}
		removed.Files += uint64(purged.Files)
		removed.Bytes += purged.Bytes
	}
	return nil
}

// removeEncrypted removes the selected encrypted files in the given order. It calls selected again just before each removal.
func (t tenant) removeEncrypted(removed *RemovedFiles, order func(a, b EncryptedFile) int, selected func(EncryptedFile) bool) error {
	for {
		top := topList[EncryptedFile]{limit: encryptedBatch, compare: order}
		err := t.scanEncrypted(func(f EncryptedFile) {
			if selected(f) {
				top.add(f)
			}
		})
		if err != nil {
			return err
		}
		batch := top.sorted()
		for _, f := range batch {
			if !selected(f) {
				return nil
			}
			remove := &pb.RemoveEncryptedFileRequest{Shard: pb.BlobIndexShard(f.ID), Id: f.ID, Force: true}
			if _, err := callAsServer[*pb.DeleteEncryptedFileResponse](t, remove); err != nil {
				return err
			}
			removed.Files++
			removed.Bytes += f.Bytes
		}
		if len(batch) < encryptedBatch {
			return nil
		}
	}
}

func callAsServer[Resp proto.Message](t tenant, req proto.Message) (resp Resp, err error) {
	call, refused := t.Host.Registry.NewInternalCall(entity.Caller{Tenant: t.number}, req)
	if refused != nil {
		return resp, refused
	}
	reply, err := t.Host.Await(call)
	resp, _ = reply.(Resp)
	return resp, err
}
