package config

import (
	"strings"
	"testing"
)

func TestRegion_ChecksDeclarations(t *testing.T) {
	const (
		base       = "region=CN processors.push_web.region=CN "
		translator = "T.translator.url=https://mt.example.com "
		tiles      = "map.tile_url=https://t.example.com/{z}/{x}/{y} map.attribution=OSM processors.map.region=US processors.map.transfer_basis=SCC "
		files      = "files.s3.url=https://s3.example.com files.s3.bucket=kith files.s3.access_key=a files.s3.secret_key_file=f "
	)
	for _, c := range []struct{ settings, want string }{
		{translator + "T.processors.translator.region=US", ""},
		{"region=CN", "processors.push_web.region is missing"},
		{base + "T.translator.url=http://127.0.0.1:9", ""},
		{base + "T.translator.url=http://127.0.0.1:9 T.processors.translator.elsewhere=true", "translator.region is missing"},
		{base + translator + "T.processors.translator.region=US", "set tenants.demo.processors.translator.transfer_basis"},
		{base + translator + "T.processors.translator.region=US T.processors.translator.transfer_basis=SCC T.profile=kaliu", ""},
		{base + tiles, ""},
		{base + tiles + "T.profile=kaliu", "users cannot opt out"},
		{base + tiles + "T.profile=kaliu T.processors.map.region=CN", "users cannot opt out"},
		{"T.profile=kaliu T.policy.cross_border_consent=false", "cross_border_consent is false"},
		{base + files + "processors.files.region=CN", ""},
		{base + files + "processors.files.region=US processors.files.transfer_basis=SCC", "use a bucket in the server's region"},
		{base + strings.ReplaceAll(files, "files.", "backup.") + "processors.backups.region=US", "use a bucket in the server's region"},
		{base + "processors.webhook.region=CN", "not shared by all tenants"},
	} {
		_, err := Load(Flags{Set: strings.Fields(strings.ReplaceAll(c.settings, "T.", "tenants.demo."))}, nil)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.settings, err, c.want)
		}
	}
}
