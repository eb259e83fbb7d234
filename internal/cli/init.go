package cli

import (
	"bufio"
	"bytes"
	"cmp"
	_ "embed" // for go:embed
	"errors"
	"fmt"
	"io"
	"net"
	"net/mail"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"golang.org/x/sys/unix"

	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
)

//go:embed init.toml.tmpl
var initTemplate string

var (
	domainName = regexp.MustCompile(`(?i)^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z][a-z0-9-]+$`)
	smtpServer = regexp.MustCompile(`^([\w.-]+|\[[0-9a-fA-F:]+\])(:\d{1,5})?$`)
)

// InitCmd writes the configuration of a public server, or of a node or gateway that joins a cluster.
type InitCmd struct {
	File    string `name:"config" short:"c" env:"KITH_CONFIG" default:"/etc/kith/kith.toml" type:"path" help:"Configuration file to create. The encryption key is created next to it."`
	DataDir string `name:"data-dir" env:"KITH_DATA_DIR" default:"/var/lib/kith" type:"path" help:"Directory for the server's data."`
	Tenant  string `default:"main" help:"Name of the tenant that owns all users and chats. It cannot be changed later."`

	Domain     string `placeholder:"NAME" help:"Domain name that users open, such as chat.example.com."`
	TLS        string `name:"tls" placeholder:"auto|proxy" help:"Use auto to get a certificate from Let's Encrypt and accept its terms, or proxy if a reverse proxy on this machine handles TLS."`
	Profile    string `placeholder:"NAME" help:"Policy profile, such as standard."`
	SignUp     string `name:"sign-up" placeholder:"invited|open|closed" help:"Who can create an account: people with an invite link, anyone, or nobody. Default: invited."`
	Directory  string `name:"member-directory" placeholder:"yes|no" help:"Whether users can find each other by name, as in a team, a club or a family."`
	MailServer string `placeholder:"HOST:PORT" help:"SMTP server for sign-up codes, or none."`
	MailFrom   string `placeholder:"ADDRESS" help:"Sender of the emails."`
	MailUser   string `placeholder:"NAME" help:"SMTP user, or none. The password is read from standard input."`

	MailPassword string `kong:"-"`

	BackupFlags
	JoinFlags
}

// Help returns the detailed help for `kith init`.
func (InitCmd) Help() string {
	return "Examples:\n\n  sudo kith init\n  kith init --domain chat.example.com --tls auto --profile standard --mail-server none --backups /mnt/backups/kith\n" +
		"  sudo kith init --join kith-invitation-…\n\n" +
		"Asks for each value that has no flag. It never overwrites a file. For a file with all settings, run kith config init.\n\n" +
		"It tests where backups go. If a script does not choose, backups stay on the data disk, and kith doctor fails.\n\n" +
		"With --join, it asks nothing. It copies the settings from the inviting node, adds this machine's addresses, and starts the " +
		"systemd unit. A node also gets the files that the settings name in the configuration's directory, including the encryption key."
}

// Run implements `kith init`.
func (c *InitCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *InitCmd) Execute(in io.Reader, out io.Writer) error {
	if err := c.checkJoinFlags(); err != nil {
		return err
	}
	if c.Join != "" {
		return c.join(in, out)
	}
	if err := c.checkPaths(); err != nil {
		return err
	}
	if err := c.ask(&prompter{in: bufio.NewScanner(in), out: out, interactive: isInteractive(in)}); err != nil {
		return err
	}
	if err := c.write(); err != nil {
		return err
	}
	start := "systemctl enable --now kith (in Compose: docker compose up -d)"
	proxy := ""
	flag := ""
	if c.File != systemConfigFile {
		flag = " -c " + shellQuote(c.File)
		start = "kith serve" + flag
	}
	if c.TLS == "proxy" {
		proxy = "\n     Make your proxy forward to 127.0.0.1:8000, as in deploy/nginx.conf."
	}
	keyStep := "Copy " + c.KeyFile() + " to a password manager.\n     It is in no backup. Without it, the data and all backups are lost."
	if c.hasBackups {
		keyStep = "Restore the existing backups with the key that you saved; see below. Keep that key.\n" +
			"     Only if you start afresh, copy " + c.KeyFile() + " to a password manager."
	}
	_, err := fmt.Fprintf(out, `
Wrote %s. Next:

  1. %s
  2. Point %s to this machine.
     Open port 443 (TCP) and port 3478 (UDP and TCP).%s
  3. Start: %s
  4. Check: kith doctor%s
  5. %s
  6. Check the profile's privacy promises: kith policy check%[6]s

%[8]s`, c.File, keyStep, c.Domain, proxy, start, flag, c.firstUserStep(flag), c.backupSummary())
	return err
}

// KeyFile returns the path of the encryption key.
func (c *InitCmd) KeyFile() string { return filepath.Join(filepath.Dir(c.File), "encryption.key") }

// checkPaths fails before any question is asked if the server is already set up, or if the file cannot be created.
func (c *InitCmd) checkPaths() error {
	if _, err := os.Lstat(c.File); err == nil {
		return fmt.Errorf("%s already exists; edit it, or choose another file with --config", c.File)
	}
	if used, _ := storage.IsStore(filepath.Join(c.DataDir, datadir.Store)); used { // The server reports an unreadable directory.
		return fmt.Errorf("%s already has data, which a new key cannot open; choose another --data-dir, or write the configuration by hand", c.DataDir)
	}
	dir := filepath.Dir(c.File)
	if err := cmp.Or(os.MkdirAll(dir, 0o755), unix.Access(dir, unix.W_OK)); err != nil {
		return fmt.Errorf("cannot write to %s: %w; use sudo, or pass --config and --data-dir", dir, err)
	}
	return nil
}

func (c *InitCmd) ask(p *prompter) error {
	// The dev and bench profiles have no rate limits.
	profiles := slices.DeleteFunc(slices.Clone(policy.ProfileNames()), oneOf(config.DevProfile, "bench"))
	p.ask(&c.Domain, question{"domain", "Domain", "Enter the name that users will open, such as chat.example.com.", "", domainName.MatchString})
	c.Domain = strings.ToLower(c.Domain)
	p.ask(&c.TLS, question{"tls", "TLS", "Choose auto to get a certificate from Let's Encrypt and accept its terms " +
		"(letsencrypt.org/repository), or proxy if a reverse proxy on this machine handles TLS.", "auto", oneOf("auto", "proxy")})
	p.ask(&c.Profile, question{"profile", "Profile", "Choose a set of privacy rules and limits: " + strings.Join(profiles, ", ") + ".",
		config.DefaultProfile, oneOf(profiles...)})
	c.askMail(p)
	c.askSignUp(p)
	p.askOptional(&c.Directory, question{"member-directory", "Member directory", "Choose yes for a team, a club or a family, so that users " +
		"can find each other by name. " + c.directoryReaders() + " can then list the users who have not opted out. With no, users " +
		"find each other by username or invite link.", "no", oneOf("yes", "no")})
	c.askBackups(p)
	return p.err
}

// askSignUp asks only a person. A script's answers on standard input keep their order.
func (c *InitCmd) askSignUp(p *prompter) {
	if c.SignUp == "" && !p.interactive {
		c.SignUp = user.SignUpInvited
	}
	p.askOptional(&c.SignUp, question{"sign-up", "Who can sign up", "Choose invited if new users need an invite link from a member, open if " +
		"anyone on the internet can create an account, or closed if nobody can.", user.SignUpInvited,
		oneOf(user.SignUpInvited, user.SignUpOpen, user.SignUpClosed)})
}

func (c *InitCmd) directoryReaders() string {
	if c.SignUp == user.SignUpOpen {
		return "Anyone on the internet who signs up"
	}
	return "Every user"
}

// firstUserStep says how the operator gets an account.
func (c *InitCmd) firstUserStep(flag string) string {
	if c.SignUp == user.SignUpClosed {
		return "Nobody can sign up. To invite people, set policy.sign_up to \"invited\"."
	}
	where := "in its output"
	if c.File == systemConfigFile {
		where = "in its log:\n     journalctl -u kith (in Compose: docker compose logs kith)"
	}
	return "Become the admin with the one-time link that the server prints " + where +
		".\n     For another link, run: kith user invite --role admin" + flag
}

func oneOf(all ...string) func(string) bool {
	return func(s string) bool { return slices.Contains(all, s) }
}

func (c *InitCmd) askMail(p *prompter) {
	const none, submissionPort = "none", "587"
	p.ask(&c.MailServer, question{"mail-server", "Mail server", "Enter the SMTP server for sign-up codes, such as smtp.example.com:587. " +
		"With none, users sign up with a username and a password, which they cannot reset.", none, smtpServer.MatchString})
	if c.MailServer == none {
		return
	}
	if _, _, err := net.SplitHostPort(c.MailServer); err != nil {
		c.MailServer += ":" + submissionPort
	}
	p.ask(&c.MailFrom, question{"mail-from", "Sender", "Enter an email address that this server lets you send from.", "noreply@" + c.Domain,
		func(s string) bool {
			_, err := mail.ParseAddress(s)
			return err == nil
		}})
	p.ask(&c.MailUser, question{"mail-user", "SMTP user", "Enter the user name for the mail server.", none, func(string) bool { return true }})
	if c.MailUser != none {
		c.MailPassword = p.askPassword("SMTP password")
	}
}

func (c *InitCmd) write() error {
	quote := func(s string) (string, error) { // A JSON string is also a TOML string.
		var b strings.Builder
		err := printJSON(&b, s)
		return strings.TrimSpace(b.String()), err
	}
	var text bytes.Buffer
	if err := template.Must(template.New("").Funcs(template.FuncMap{"quote": quote}).Parse(initTemplate)).Execute(&text, c); err != nil {
		return err
	}
	if err := keyfile.Make(c.File, text.Bytes()); err != nil {
		return err
	}
	cfg, err := config.Load(config.Flags{File: c.File}, nil)
	if err == nil {
		err = c.prepareBackups(cfg)
	}
	if err == nil {
		err = keyring.MakeKeyFile(c.KeyFile()) // It keeps an existing key.
	}
	if err != nil {
		return errors.Join(err, os.Remove(c.File))
	}
	if cfg.Backup.S3.Set() {
		return c.giveToSystemUser(c.KeyFile(), cfg.Backup.S3.SecretKeyFile)
	}
	return c.giveToSystemUser(c.KeyFile())
}
