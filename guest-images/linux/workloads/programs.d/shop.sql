-- Fills a shop's tables, changes them through indexes and a trigger, and runs reports.
create table customers(id integer primary key, name text unique, city text, spent integer default 0);
create table articles(id integer primary key, title text, cents integer);
create table orders(id integer primary key, customer integer, article integer, count integer, day text, note text);
create index by_customer on orders(customer, day);
create trigger spend after insert on orders begin
  update customers set spent = spent + new.count * (select cents from articles where id = new.article) where id = new.customer;
end;

insert into customers(id, name, city)
  select value, printf('customer %x', value * 2654435761 % 4294967296), 'city ' || (value * 31 % 97) from generate_series(1, 5000);
insert into articles select value, printf('article %d of kind %d', value, value % 23), value * 7919 % 9000 from generate_series(1, 2000);
insert into orders
  select value, 1 + value * 7919 % 4999, 1 + value * value % 1999, 1 + value % 5, date('2025-01-01', (value * 13 % 365) || ' days'),
    json_object('gift', value % 7 = 0, 'code', hex(value * 37))
  from generate_series(1, 45000);
create index by_article on orders(article);

select city, count(*), sum(count * cents) from orders
  join customers on customer = customers.id join articles on article = articles.id group by city order by 3 desc, 1;
select month, cents, sum(cents) over (order by month), rank() over (order by cents)
  from (select substr(day, 1, 7) as month, sum(count * cents) as cents from orders join articles on article = articles.id group by 1);
select name, spent, (select max(day) from orders where customer = customers.id) from customers where name like '%a%b%' order by name;
select count(distinct note ->> 'code') from orders where note ->> 'gift';
update orders set count = count + 1, day = date(day, '+1 month') where article in (select id from articles where title glob '*kind 1?');
delete from orders where customer % 5 = 0;
select count(*), sum(count), max(day) from orders;
pragma integrity_check;
