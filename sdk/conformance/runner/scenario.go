package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

type scenario struct {
	Name      string
	Checks    []string // Requirement numbers.
	OwnServer bool     `yaml:"own_server"`
	Account   bool
	Phone     bool
	Timed     bool
	Pairs     bool
	Devices   []string // Besides Bob's, the devices that can decrypt from the start.
	PlainOnly string   `yaml:"plain_only"` // Why the scenario does not apply to encrypted chats.
	Steps     []step

	encrypted    bool
	file         string
	requirements map[string]string
}

type step struct {
	name string
	args object
	line int
}

// UnmarshalYAML accepts "name" and "name: {arguments}".
func (s *step) UnmarshalYAML(node *yaml.Node) error {
	s.name = node.Value
	s.line = node.Line
	s.args = object{}
	if node.Kind == yaml.MappingNode && len(node.Content) == 2 {
		s.name = node.Content[0].Value
		if err := node.Content[1].Decode(&s.args); err != nil {
			return err
		}
	}
	if _, isOp := driverOps[s.name]; !isOp && actions[s.name] == nil && queries[s.name] == nil {
		return fmt.Errorf("line %d: unknown step %q", s.line, s.name)
	}
	return nil
}

// loadScenarios reads all scenarios, and checks that those in each file cover exactly its requirements.
func loadScenarios(dir string) (all []*scenario, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		var file struct {
			Chats        string // "plain" by default, "encrypted" or "both".
			Requirements map[string]string
			Scenarios    []*scenario
		}
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(&file); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		var checked []string
		for _, sc := range file.Scenarios {
			sc.Name = strings.TrimSuffix(entry.Name(), ".yaml") + "/" + sc.Name
			sc.file = path
			sc.requirements = file.Requirements
			checked = append(checked, sc.Checks...)
		}
		slices.Sort(checked)
		if got, want := slices.Compact(checked), slices.Sorted(maps.Keys(file.Requirements)); !slices.Equal(got, want) {
			return nil, fmt.Errorf("%s: the scenarios check %v, but the requirements are %v", path, got, want)
		}
		if !slices.Contains([]string{"", "plain", "encrypted", "both"}, file.Chats) {
			return nil, fmt.Errorf("%s: unknown kind of chats %q", path, file.Chats)
		}
		for _, sc := range file.Scenarios {
			sc.encrypted = file.Chats == "encrypted"
			all = append(all, sc)
			if file.Chats == "both" && sc.PlainOnly == "" {
				again := *sc
				again.Name += "/encrypted"
				again.encrypted = true
				all = append(all, &again)
			}
		}
	}
	return all, nil
}

// run is one execution of a scenario.
type run struct {
	*device
	ctx      context.Context
	vars     object
	sockets  []io.Closer // The connections of other users.
	groups   []chatID    // The groups that addPhoneChats created.
	measured measurement
	peers    map[string]*device // In encrypted chats: the other devices, by name.
}

func (s *suite) runScenario(ctx context.Context, d *driver, j job) (err error) {
	sc := j.scenario
	srv := s.server
	policy := smallPolicy
	if sc.encrypted {
		srv = s.encryptingServer
		policy = encryptingPolicy
	}
	if sc.Phone {
		srv = s.phoneServer
	} else if sc.OwnServer {
		if srv, err = newServer(ctx, s.dir, policy); err != nil {
			return err
		}
		defer srv.kill()
	}
	dev, err := newDevice(ctx, d, srv, newUser("ann"), sc.Phone)
	if err != nil {
		return err
	}
	defer dev.close()
	r := &run{device: dev, ctx: ctx, peers: map[string]*device{}}
	defer r.closePeers()
	defer func() {
		for _, conn := range r.sockets {
			conn.Close()
		}
	}()
	if err := r.setUp(j); err != nil {
		defer d.kill()
		return fmt.Errorf("set up: %w\n%s", err, r.traces())
	}
	for _, st := range slices.Concat(sc.Steps, []step{{name: "await_faults"}, {name: "close"}}) {
		err := r.step(st)
		if err = cmp.Or(r.leak(), err); err != nil {
			defer d.kill()
			for _, number := range sc.Checks {
				err = fmt.Errorf("%w\nRequirement %s: %s", err, number, sc.requirements[number])
			}
			return fmt.Errorf("%s:%d: %s: %w\n%s", sc.file, st.line, st.name, err, r.traces())
		}
	}
	return nil
}

// setUp creates the users and the group that every scenario starts with.
func (r *run) setUp(j job) (err error) {
	sc := j.scenario
	bob := newUser("bob")
	account := object{"name": r.user, "password": newUser("correct horse")}
	if sc.Account {
		var response struct {
			Tokens struct {
				User string `json:"user_id"`
			}
		}
		request := object{
			"sign_up":      true,
			"installation": object{"secret": newUser("the runner's device")},
			"proof":        object{"name": account["name"], "answer": account["password"]},
		}
		if err := r.server.call(r.ctx, "", "SignIn.Finish", request, &response); err != nil {
			return err
		}
		r.user = response.Tokens.User
		r.id.user = r.user
		if err := errors.Join(r.server.addAccountUser(r.ctx, r.user), r.server.addAccountUser(r.ctx, bob)); err != nil {
			return err
		}
	}
	r.vars = object{"ann": r.user, "bob": bob, "cat": newUser("cat"), "account": account}
	r.vars["token_url"] = r.link.url + "/token?user=" + r.user
	r.vars["bob_token_url"] = r.link.url + "/token?user=" + bob
	if sc.encrypted {
		if err := r.setUpDevices(j); err != nil {
			return err
		}
	}
	r.vars["chat"], err = r.createGroup("Club", bob, r.user)
	if err != nil || !sc.Phone {
		return err
	}
	r.link.setSpeed(phoneRoundTrip, 0)
	return r.addPhoneChats()
}

func (r *run) step(st step) error {
	expanded, err := r.expand(st.args)
	if err != nil {
		return err
	}
	var a arguments
	if err := errors.Join(convert(r.vars["chat"], &a.Chat), convert(expanded, &a), convert(expanded, &a.rest)); err != nil {
		return err
	}
	for _, key := range []string{"chat", "as", "want", "error", "on", "only"} {
		delete(a.rest, key)
	}
	if a.Only != "" && a.Only != "plain" && a.Only != "encrypted" {
		return fmt.Errorf("unknown kind of chats %q", a.Only)
	}
	if a.Only != "" && (a.Only == "encrypted") != r.server.encrypts {
		return nil
	}
	if a.On != "" {
		if r, err = r.on(a.On); err != nil {
			return err
		}
	}
	if query := queries[st.name]; query != nil {
		return r.await(query, a)
	}
	var result object
	if action := actions[st.name]; action != nil {
		result, err = action(r, a)
	} else {
		result, err = r.driverOp(st.name, a)
	}
	var failure sdkError
	switch {
	case a.Error != nil && errors.As(err, &failure):
		err = match("error", object(failure), a.Error)
	case a.Error != nil && err == nil:
		err = mismatch{"error", nil, a.Error}
	case err == nil:
		err = match("result", result, a.Want)
	}
	r.vars[a.As] = result
	return err
}

// await repeats a query until its result matches `want`, or else the step's arguments.
func (r *run) await(query stepFunc, a arguments) error {
	want := a.Want
	if want == nil {
		want = a.rest
	}
	return eventually(r.ctx, func() error {
		result, err := query(r, a)
		if err != nil {
			return err
		}
		var got object
		if err := convert(result, &got); err != nil {
			return err
		}
		r.vars[a.As] = got
		return match("", got, want)
	})
}

// expand returns a copy of value in which strings such as "$chat" and "$first.seq" are replaced.
func (r *run) expand(value any) (_ any, err error) {
	switch value := value.(type) {
	case object:
		fields := object{}
		for key := range value {
			if fields[key], err = r.expand(value[key]); err != nil {
				return nil, err
			}
		}
		return fields, nil
	case []any:
		items := make([]any, len(value))
		for i := range value {
			if items[i], err = r.expand(value[i]); err != nil {
				return nil, err
			}
		}
		return items, nil
	case string:
		if path, ok := strings.CutPrefix(value, "$"); ok {
			var found any = r.vars
			for key := range strings.SplitSeq(path, ".") {
				fields, _ := found.(object)
				found = fields[key]
				if found == nil {
					return nil, fmt.Errorf("%s is not set", value)
				}
			}
			return found, nil
		}
	}
	return value, nil
}
