# Alert rules for Prometheus. Several hosts may report one machine, so the best-informed one counts.
groups:
  - name: vmft
    rules:
      - alert: VmftNotProtected
        expr: max by (machine) (vmft_protected) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.machine }} would not survive the loss of its host; ./vmft status says why"
      - alert: VmftSilent
        expr: max by (machine) (vmft_answers) == 0
        labels: {severity: critical}
        annotations:
          summary: "No replica of {{ $labels.machine }} answers"
      - alert: VmftClientsWait
        expr: max by (machine) (vmft_clients_wait) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Clients of {{ $labels.machine }} wait; ./vmft status says why"
      - alert: VmftRepairs
        expr: max by (host) (increase(vmft_repairs_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.host }} has repaired damaged data; check its disk"
      - alert: VmftNoMajority
        expr: max(vmft_arbiter_answers) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No majority of the hosts answers, so no machine can fail over; start vmft.service or ./vmft host on each of them"
      - alert: VmftUnwatched
        expr: absent(vmft_protected)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No host reports any machine; does ./vmft host --http run?"
      - alert: VmftCertificateExpires
        expr: vmft_certificate_expiry_timestamp_seconds - time() < 30 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 30 days; renew it"
