# The files that witan-template.service keeps up to date. Say how to reach the cluster in witanctl.conf.
#
#   witanctl template --config /etc/witan/templates.yaml --dry-run
#   systemctl enable --now witan-template
#   systemctl reload witan-template          (after a change)
#
# Remove the first character of the lines that you need. See /usr/share/doc/witan/templates.md.

#templates:
#  - src: nginx.tmpl              # relative to this file
#    dest: /etc/nginx/nginx.conf
#    keys: [/services]
#    check_cmd: nginx -t -c {{.src}}
#    reload_cmd: systemctl reload nginx
