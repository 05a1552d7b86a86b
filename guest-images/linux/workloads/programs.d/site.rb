# Builds pages from templates, with data that passes through YAML and JSON, and with source code that is highlighted.
require 'erb'
require 'json'
require 'ripper'
require 'yaml'

Post = Struct.new(:id, :title, :tags, :code)
PAGE = ERB.new(<<~HTML, trim_mode: '-')
  <h1><%= ERB::Util.h(post.title.capitalize) %></h1>
  <%- post.tags.each do |tag| -%>
  <a href="/tags/<%= ERB::Util.u(tag) %>"><%= tag %> (<%= by_tag[tag].size %>)</a>
  <%- end -%>
  <pre><%= highlight(post.code) %></pre>
HTML

def highlight(code)
  Ripper.lex(code).map { |_, kind, token| %(<span class="#{kind.to_s.delete_prefix('on_')}">#{ERB::Util.h(token)}</span>) }.join
end

sources = %w[optparse set pp ipaddr].map { |name| File.read($LOAD_PATH.resolve_feature_path(name).last, encoding: 'UTF-8') }
methods = sources.flat_map { |source| source.scan(/^( +)(def .*?^\1end$)/m).map(&:last) }
records = methods.each_with_index.map do |code, id|
  { 'id' => id, 'title' => code.lines.first.strip, 'tags' => code.scan(/[a-z_]{4,}/).uniq.sort, 'code' => code }
end
posts = JSON.parse(JSON.pretty_generate(YAML.safe_load(records.to_yaml))).map { |record| Post.new(*record.values) }
by_tag = posts.flat_map { |post| post.tags.product([post]) }.group_by(&:first)
posts.each do |post|
  puts PAGE.result_with_hash(post:, by_tag:)
  puts posts.max_by { |other| other == post ? 0 : (other.tags & post.tags).size }.title
end
