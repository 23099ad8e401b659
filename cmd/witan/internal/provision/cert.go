package provision

import (
	"context"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/shell"
)

const (
	maxCertDays   = 36500
	maxCommonName = 64 // characters (RFC 5280, appendix A)
)

// Cert is `witan cert`.
func Cert() command.Command {
	return command.Command{
		Name:    "cert",
		Summary: "sign a certificate for a user or a gateway",
		Usage:   []string{"NAME --cluster-key FILE [--tls-san HOST,HOST]"},
		Text: `Write a certificate with which the existing user NAME can authenticate without a password.
The command creates NAME.crt and NAME.key in the current directory, and also ca.crt if it is
missing. It never overwrites a file, and does not need a running member.`,
		MinOperands: 1, MaxOperands: 1,
		Settings:   command.FewSettings,
		Define:     defineCert,
		OtherFlags: []command.Flag{{Name: "cluster-key", Help: "path to the cluster key file"}},
	}
}

func defineCert(flags *flag.FlagSet) command.Run {
	days := flags.Int("days", 3650, "number of days for which the certificate is valid (default 3650)")
	var hosts config.List // not the member's setting, whose variable would turn a user into a gateway
	flags.Func("tls-san", "sign a gateway certificate for these IP addresses and host names, instead of a user certificate", func(value string) error {
		for host := range strings.SplitSeq(value, ",") { // an empty value is an error, not a user's certificate
			hosts = append(hosts, strings.TrimSpace(host))
		}
		return nil
	})
	return writing(func(_ context.Context, call *command.Call) error {
		subject, err := certSubject(call.Operands[0], hosts)
		if err != nil {
			return err
		}
		if *days < 1 || *days > maxCertDays {
			return fmt.Errorf("--days: %d is not between 1 and %d", *days, maxCertDays)
		}
		key, err := config.ReadClusterKey(call.Config.ClusterKey)
		if err != nil {
			return err
		}
		return writeCert(key, call.Operands[0], subject, time.Duration(*days)*24*time.Hour, call.Stdout)
	})
}

func certSubject(name string, hosts []string) (s clusterkey.Subject, err error) {
	if name == "" || utf8.RuneCountInString(name) > maxCommonName || strings.Contains(name, "/") || shell.Printable(name) != name {
		return s, fmt.Errorf("%.80q cannot name a certificate; write 1 to %d printable characters without a slash", name, maxCommonName)
	}
	if len(hosts) == 0 {
		return clusterkey.User(name), nil
	}
	for _, host := range hosts {
		if err := config.CheckSAN(host); err != nil {
			return s, err
		}
	}
	return clusterkey.Server(hosts), nil
}

func writeCert(key *clusterkey.Key, name string, subject clusterkey.Subject, validity time.Duration, stdout io.Writer) error {
	cert, err := key.Clients.Issue(subject, time.Now(), validity)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return err
	}
	files := []outputFile{
		{name + ".key", encodePEM("PRIVATE KEY", private), secretMode},
		{name + ".crt", encodePEM("CERTIFICATE", cert.Certificate...), publicMode},
	}
	if _, err := os.Lstat(caFileName); err != nil {
		files = append(files, caFile(caFileName, key))
	}
	if err := createFiles(files...); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "Wrote %s.crt and %[1]s.key, valid until %s.\n", name, cert.Leaf.NotAfter.Format(time.DateOnly))
	return nil
}
