package s3

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// serveRoles responds for the hosts role.test, which has a role, and norole.test, which has none.
func serveRoles(w http.ResponseWriter, r *http.Request) bool {
	switch {
	case r.Host == "norole.test":
		w.WriteHeader(http.StatusNotFound)
	case r.Host != "role.test":
		return false
	case strings.HasSuffix(r.URL.Path, "/"):
		_, _ = io.WriteString(w, "name")
	default:
		_, _ = io.WriteString(w, `{"Code":"Success","AccessKeyId":"role","SecretAccessKey":"s3cret","Expiration":"2200-01-01T00:00:00Z"}`)
	}
	return true
}

func TestCredentials(t *testing.T) {
	const (
		id, secret = "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"
		metadata   = "AWS_EC2_METADATA_SERVICE_ENDPOINT"
		profile    = "[default]\naws_access_key_id = file\naws_secret_access_key = s3cret\n"
	)
	for _, tt := range []struct {
		name, file, query string
		env               []string
		key, err          string // that signs; or the error
	}{
		{name: "variables", env: []string{id, "env\r", secret, "s3cret\r"}, file: profile, key: "env"},
		{name: "profile", file: profile, key: "file"},
		{name: "profile from Windows", file: "\ufeff" + strings.ReplaceAll(profile, "\n", "\r\n"), key: "file"},
		{name: "role", env: []string{metadata, "http://role.test/"}, key: "role"},
		{name: "role, and a profile without keys", file: "[default]\nregion = r\n", env: []string{metadata, "http://role.test"}, key: "role"},
		{name: "anonymous", query: "&anonymous=true", env: []string{id, "env", secret, "s3cret"}},

		{name: "no secret", env: []string{id, "env"}, file: profile, err: "without AWS_SECRET_ACCESS_KEY"},
		{name: "no id", env: []string{secret, "s3cret"}, err: "without AWS_ACCESS_KEY_ID"},
		{name: "misspelled profile", file: profile, env: []string{"AWS_PROFILE", "prod", metadata, "http://role.test"}, err: `the profile "prod"`},
		{name: "broken file", file: "[default]\naws_secret_access_key s3cret\n", err: "has a line that is not"},
		{name: "half a profile", file: "[default]\naws_access_key_id = file\n", err: "must both be set"},
		{name: "no role", err: "credentials: no such file or directory; role: 404 Not Found"},
		{name: "no metadata", env: []string{"AWS_EC2_METADATA_DISABLED", "true"}, err: "AWS_EC2_METADATA_DISABLED is set"},
		{name: "no token", env: []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "/missing/token"}, err: "role: open /missing/token"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "credentials")
			if tt.file != "" {
				must(t, os.WriteFile(file, []byte(tt.file), 0o600))
			}
			s := newStore(t, append([]string{id, "", secret, "", metadata, "http://norole.test", "AWS_SHARED_CREDENTIALS_FILE", file}, tt.env...)...)
			s.setIntercept(serveRoles)
			_, err := s.location(t, "s3://bucket/a?endpoint=store.test"+tt.query).Open(t.Context())
			switch {
			case errors.Is(err, fs.ErrNotExist) != (tt.err == ""), !strings.Contains(err.Error(), tt.err):
				t.Errorf("got %v, want %q", err, tt.err)
			case strings.Contains(err.Error(), "s3cret"):
				t.Errorf("the secret is in %v", err)
			}
			for _, r := range s.seen() {
				_, signer, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
				if key, _, _ := strings.Cut(signer, "/"); r.Host == "store.test" && (key != tt.key || tt.err != "") {
					t.Errorf("%s was sent with the key %q, want %q", r.URL, key, tt.key)
				}
			}
		})
	}
}
