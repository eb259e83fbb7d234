package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// postgresProgram locates a PostgreSQL binary. Debian installs the server binaries outside PATH.
func postgresProgram(name string) string {
	if found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + name); installed("initdb") != nil && len(found) > 0 { // The pattern is valid.
		return found[len(found)-1]
	}
	return name
}

// withPostgres wraps a Kind.Version function to append the PostgreSQL version.
func withPostgres(own func(context.Context) (string, error)) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		version, err := own(ctx)
		if err != nil {
			return "", err
		}
		database, err := versionOf(postgresProgram("postgres"), "--version")(ctx)
		return version + ", PostgreSQL " + database, err
	}
}

// A database is a PostgreSQL server that accepts the user postgres without a password.
type database struct {
	port int
	dir  string // data and socket directory
}

// startPostgres starts PostgreSQL with synchronous commits (the default) and replication disabled.
func (inst *instance) startPostgres(ctx context.Context) (db database, err error) {
	ports, err := freePorts(1)
	if err != nil {
		return db, err
	}
	db = database{ports[0], filepath.Join(inst.dir, "postgres")}
	owner, err := inst.folderOfPostgres(db.dir)
	if err != nil {
		return db, fmt.Errorf("create PostgreSQL directory: %w", err)
	}
	create := inst.command(postgresProgram("initdb"), "--no-sync", "--auth=trust", "--username=postgres", "--encoding=UTF8", "--locale=C", db.dir)
	create.SysProcAttr.Credential = owner
	if err := runCommand(create); err != nil {
		return db, err
	}
	serve := inst.command(postgresProgram("postgres"), "-D", db.dir, "-k", db.dir, "-h", "127.0.0.1", "-p", fmt.Sprint(db.port),
		"-c", "shared_buffers=256MB", "-c", "wal_level=minimal", "-c", "max_wal_senders=0")
	serve.SysProcAttr.Credential = owner
	serve.SysProcAttr.Pdeathsig = syscall.SIGQUIT // Immediate shutdown, with cleanup.
	if err := inst.launch(serve); err != nil {
		return db, err
	}
	return db, inst.await(ctx, func(context.Context) error { return runCommand(inst.psql(db, "--command", "select 1")) })
}

// folderOfPostgres creates dir and returns the credentials to run PostgreSQL with, or nil for the current
// user. PostgreSQL cannot run as root.
func (inst *instance) folderOfPostgres(dir string) (*syscall.Credential, error) {
	if err := os.Mkdir(dir, 0o700); err != nil || os.Getuid() != 0 {
		return nil, err
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return nil, err
	}
	uid, noUID := strconv.Atoi(nobody.Uid)
	gid, noGID := strconv.Atoi(nobody.Gid)
	if err := errors.Join(noUID, noGID); err != nil {
		return nil, err
	}
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(os.Chmod(inst.dir, 0o711), os.Chown(dir, uid, gid))
}

func (inst *instance) psql(db database, args ...string) *exec.Cmd {
	connect := []string{"--no-psqlrc", "--set", "ON_ERROR_STOP=1", "--host", db.dir, "--port", fmt.Sprint(db.port), "--username", "postgres"}
	return inst.command(postgresProgram("psql"), append(connect, args...)...)
}
