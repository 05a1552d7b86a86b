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
      - alert: VmftGuestDied
        expr: max by (machine) (increase(vmft_guest_deaths_total[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "The guest of {{ $labels.machine }} has died; ./vmft status says when and why"
      - alert: VmftServiceDown
        expr: min by (machine) (vmft_services_down) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A service of {{ $labels.machine }} is down, or its guest is silent; ./vmft status says which"
      - alert: VmftServiceRestarts
        expr: max by (machine, service) (increase(vmft_service_restarts_total[15m])) > 2
        labels: {severity: warning}
        annotations:
          summary: "The service {{ $labels.service }} of {{ $labels.machine }} keeps restarting; ./vmft logs says why"
      - alert: VmftVolumeFills
        expr: >-
          max by (machine) (vmft_volume_free_bytes / vmft_volume_size_bytes) < 0.1
          or max by (machine) (predict_linear(vmft_volume_free_bytes[1h], 4 * 3600)) < 0
          and max by (machine) (vmft_volume_free_bytes / vmft_volume_size_bytes) < 0.4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The volume of {{ $labels.machine }} fills up; repeat ./vmft up with a larger --volume"
      - alert: VmftNotArchived
        expr: max by (machine) (vmft_archive_alarm) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.machine }} has failed or is old; ./vmft status says why"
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
