package cli

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
	"kith.example/internal/server"
	"kith.example/storage"
)

// RowsCmd prints the stored rows of a user or conversation.
type RowsCmd struct {
	StoreFlags
	UnlockFlags

	Entity string `arg:"" help:"u:<user id>, c:<conversation id>, or an address from the output of kith verify."`
	Dir    string `arg:"" optional:"" help:"Store, backup or data directory. Default: the configured data directory."`
	Tenant string `placeholder:"NAME" help:"Tenant of the user or conversation. Required if the store has multiple tenants."`
	Table  string `placeholder:"NAME" help:"Print only the rows of this table, for example Member."`
	Most   int    `default:"100" placeholder:"N" help:"Print at most N rows."`
	After  string `placeholder:"CURSOR" help:"Continue from the cursor printed at the end of the previous page."`
	JSON   bool   `name:"json" help:"Print each row as one line of JSON."`
}

// Help returns the detailed help for `kith rows`.
func (RowsCmd) Help() string {
	return `Examples:

  kith rows u:ann                                     # the store in ./data of a stopped server
  kith rows c:4503599627370495 --table Member
  kith rows 1/CONVERSATION/17 /backups/2026-03-01     # a backup

Prints one row per line, with its table, key and contents. Permissions are not checked, so the output includes
private messages and names.`
}

// Run implements `kith rows`.
func (c *RowsCmd) Run() error { return c.Execute(os.Stdout, os.Stderr) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *RowsCmd) Execute(out, notes io.Writer) (err error) {
	after, err := hex.DecodeString(c.After)
	if err != nil {
		return usage(fmt.Sprintf("invalid --after %q; use the cursor printed at the end of the previous page", c.After))
	}
	if c.After == "" {
		after = nil
	}
	cfg, err := c.load()
	if err != nil {
		return err
	}
	store, err := c.unlock(cfg, cmp.Or(c.Dir, cfg.DataDir), "")
	if err != nil {
		return err
	}
	db, err := storage.Open(storage.Config{Dir: store.Dir, Keys: store.Keys, ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	registry, err := server.RegistryOf(db)
	if err != nil {
		return err
	}
	view := db.View()
	defer func() { err = errors.Join(err, view.Close()) }()
	ref, err := c.ref(registry, view)
	if err != nil {
		return err
	}
	return c.show(registry, view, ref, after, out, notes)
}

// show prints a page of rows to out, and the cursor for the next page to notes.
func (c *RowsCmd) show(registry *entity.Registry, rows entity.Reader, ref entity.Ref, after []byte, out, notes io.Writer) error {
	var broken error
	shown := 0
	more := false
	err := registry.Dump(rows, ref, c.Table, after, func(row entity.DumpedRow) bool {
		more = shown == c.Most
		if more {
			return false
		}
		shown++
		after = row.Place
		broken = c.print(out, row)
		return broken == nil
	})
	switch {
	case err != nil || broken != nil:
		return errors.Join(err, broken)
	case shown == 0:
		_, err = fmt.Fprintf(notes, "%s has no matching rows\n", c.Entity)
	case more:
		_, err = fmt.Fprintf(notes, "for more rows, use --after %x\n", after)
	}
	return err
}

func (c *RowsCmd) print(out io.Writer, row entity.DumpedRow) error {
	says := []byte("null")
	if row.Fault == "" {
		var err error
		if says, err = wire.AppendJSON(nil, redacted(row.Row)); err != nil {
			says = []byte("null")
			row.Fault = err.Error()
		}
	}
	if c.JSON {
		key := map[string]string{}
		for _, p := range row.Key {
			key[p.Name] = p.Value
		}
		return printJSON(out, struct {
			Table string            `json:"table"`
			Key   map[string]string `json:"key"`
			Row   json.RawMessage   `json:"row"`
			Fault string            `json:"fault,omitempty"`
		}{row.Table, key, says, row.Fault})
	}
	words := []string{row.Table}
	for _, p := range row.Key {
		words = append(words, p.Name+"="+p.Value)
	}
	if row.Fault != "" {
		says = []byte("cannot be read: " + row.Fault)
	}
	_, err := fmt.Fprintln(out, printable(strings.Join(append(words, string(says)), " ")))
	return err
}

// redacted returns a copy of row without the fields that are marked debug_redact, such as encryption keys.
func redacted(row proto.Message) proto.Message {
	m := proto.Clone(row).ProtoReflect()
	for field := range m.Range {
		if field.Options().(*descriptorpb.FieldOptions).GetDebugRedact() {
			m.Clear(field)
		}
	}
	return m.Interface()
}

// ref parses the entity argument.
func (c *RowsCmd) ref(registry *entity.Registry, rows entity.Reader) (entity.Ref, error) {
	if ref, ok := entity.ParseRef(c.Entity); ok {
		return ref, nil
	}
	tenant, err := c.tenant(rows)
	if err != nil {
		return entity.Ref{}, err
	}
	if ref, ok := registry.ParseChannel(tenant, c.Entity); ok {
		return ref, nil
	}
	return entity.Ref{}, usage(fmt.Sprintf("%q is invalid; use u:<user id> or c:<conversation id>", c.Entity))
}

// tenant returns the number of the tenant in this store.
func (c *RowsCmd) tenant(rows entity.Reader) (entity.Tenant, error) {
	known, err := entity.ReadTenants(rows)
	if err != nil {
		return 0, err
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(known)), func(name string) bool { return known[name].IsStored() })
	name := c.Tenant
	if name == "" && len(names) == 1 {
		name = names[0]
	}
	if number, ok := known[name]; ok {
		return number, nil
	}
	if stored := len(known) - len(names); stored > 0 {
		names = append(names, fmt.Sprintf("and %d from kith tenant create", stored))
	}
	return 0, usage("specify a tenant with --tenant; the store has " + strings.Join(names, ", "))
}
