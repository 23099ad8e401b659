# The services that witan-register.service registers. Say how to reach the cluster in witanctl.conf.
#
#   witanctl register --config /etc/witan/services.yaml --validate
#   systemctl enable --now witan-register
#   systemctl reload witan-register          (after a change)
#
# Remove the first character of the lines that you need. Only name and address are required.

#services:
#  - name: web
#    address: 10.0.0.5:8080  # or ":8080", with WITANCTL_ADVERTISE_HOST in witanctl.conf
#    check: http://localhost:8080/health
#    check_interval: 2s
#    check_timeout: 5s
#    check_failures: 3       # in a row, before the instance is down
#    ttl: 15s                # after which it is down if this machine dies
#    weight: 1
#    tags: [canary]
#    meta: {version: "1.4"}
#
#  - name: cache
#    address: 10.0.0.5:6379
#    check: redis-cli -e ping     # a shell command, which runs as the user witanctl
#
#  # List an instance that runs elsewhere on at least two machines, or it leaves the list when this one shuts down.
#  - name: db
#    address: db.example.com:5432
#    check: tcp://db.example.com:5432
#
#  - name: admin
#    address: 10.0.0.5:8443
#    check: https://10.0.0.5:8443/health
#    check_host: admin.example.com     # the name in its certificate; for a private CA, add check_ca_file: FILE
