package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/util/pemfile"
)

// credentials takes the password from --password, --username, --password-file, the
// environment or the user, in this order.
func (c Connection) credentials(ctx context.Context, app *App) (user, password string, err error) {
	if c.Username != "" && c.Password != "" {
		return c.Username, c.Password, nil
	}
	user, password, given := strings.Cut(c.Username, ":")
	if user == "" || given {
		return user, password, nil
	}
	if c.PasswordFile != "" {
		password, err = readPassword(c.PasswordFile)
		return user, password, err
	}
	if _, password = lookupEnv("password"); password == "" {
		password, err = app.AskPassword(ctx, "Password: ")
	}
	if password == "" && err == nil {
		err = Usagef("no password for %s; use --password-file or WITANCTL_PASSWORD", user)
	}
	return user, password, err
}

// explainRefusedLogin says where the password of a failed login came from, which the member's error cannot.
func (a *App) explainRefusedLogin(err error) {
	sentNoLogin := errors.Is(rpctypes.Error(err), rpctypes.ErrUserEmpty) // etcd's client skips it without a password
	if !IsLoginRefused(err) && !sentNoLogin {
		return
	}
	c := a.Connection
	if variable := c.inheritedPassword(); variable != "" {
		a.Hint("the password was taken from " + variable + ", which is set for another user; unset it to be asked")
	}
	if !c.followsPasswordFile() {
		return
	}
	if password, err := readPassword(c.PasswordFile); err == nil && password == "" {
		a.Warnf("The password file %s is empty.", c.PasswordFile)
	} else {
		a.Warnf("Check the password in %s, and the permissions of %s.", c.PasswordFile, c.Username)
	}
}

// inheritedPassword returns the variable that has supplied the password, if the environment names another user, as
// after root.env. Otherwise it returns "".
func (c Connection) inheritedPassword() (variable string) {
	_, owner := lookupEnv("username")
	variable, password := lookupEnv("password")
	isUsed := password != "" && !strings.Contains(c.Username, ":") && c.PasswordFile == "" && cmp.Or(c.Password, password) == password
	if isUsed && owner != "" && owner != c.Username {
		return variable
	}
	return ""
}

// preferCredentialFlags drops the credentials of the environment, as after root.env, that a member would prefer to
// those on the command line. A member goes by the token or the password, and only then by the certificate.
func (a *App) preferCredentialFlags(flags *pflag.FlagSet) {
	c := &a.Connection
	onLine := func(name string) bool { return slices.ContainsFunc(flagNames(name), flags.Changed) }
	hasPassword := onLine("password") || onLine("password-file")
	// etcd's etcdctl logs in as the environment's user beside any certificate, and its scripts give both.
	certified := ""
	if onLine("cert-file") && !hasPassword && !a.IsEtcdctl() {
		certified = c.certificateUser()
	}

	hasOtherLogin := onLine("username") || hasPassword || certified != ""
	if hasOtherLogin && !onLine("auth-jwt-token") {
		c.Token = ""
	}
	if onLine("username") {
		return
	}
	user, _, _ := strings.Cut(c.Username, ":")
	switch {
	case onLine("auth-jwt-token") && c.Token != "":
		c.Username = ""
	case certified != "" && certified != user: // the same user keeps the password, which also works through a gateway
		c.Username = ""
	case onLine("password-file"):
		c.Username = user
	}
}

// certificateUser returns the user that the client certificate names, or "".
func (c Connection) certificateUser() string {
	pair, err := pemfile.KeyPair(c.CertFile, c.KeyFile)
	if err != nil {
		return "" // loadTLS reports it
	}
	return pair.Leaf.Subject.CommonName
}

// AskCredentials asks for the password now, if one is needed. A command calls it before it reads
// standard input, whose first line may be that password.
func (a *App) AskCredentials(ctx context.Context) error {
	if a.Connection.Token != "" {
		return nil
	}
	user, password, err := a.Connection.credentials(ctx, a)
	if password != "" {
		a.Connection.Username, a.Connection.Password = user, password
	}
	return err
}

// RememberPassword asks for the password if that is needed, so that a command which connects twice asks once.
func (a *App) RememberPassword(ctx context.Context) error {
	return a.Connection.RememberPassword(ctx, a)
}

// RememberPassword is App.RememberPassword for any connection.
func (c *Connection) RememberPassword(ctx context.Context, app *App) error {
	if app.V3() && c.Token != "" {
		return nil
	}
	user, password, err := c.credentials(ctx, app)
	if err == nil && password != "" && !c.followsPasswordFile() {
		c.Username, c.Password = user, password
	}
	return err
}
