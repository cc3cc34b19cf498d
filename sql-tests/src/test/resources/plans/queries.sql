-- Queries of the shop as frameworks and people write them, one in each line. Braces hold the value of a parameter. Each needs only a few rows.
-- OR
SELECT id FROM customers WHERE mail = {'user17@example.org'} OR phone = {'555-99'}
SELECT id FROM customers WHERE NOT deleted AND (mail = {'user17@example.org'} OR phone = {'555-99'} OR id = {5})
SELECT id, cents FROM orders WHERE customer = {17} OR payer = {17} ORDER BY created DESC, id DESC FETCH FIRST 20 ROWS ONLY
SELECT COUNT(*) FROM orders WHERE customer IN ({17}, {170}) OR payer IN ({17}, {170})
SELECT o.id FROM customers c JOIN orders o ON o.customer = c.id OR o.payer = c.id WHERE c.mail = {'user17@example.org'}
SELECT o.id FROM customers c LEFT JOIN orders o ON o.customer = c.id OR o.payer = c.id WHERE c.id = {17}
SELECT id FROM orders WHERE tenant = 1 AND (number = {17} OR customer = {170})
SELECT id FROM orders WHERE id = {17} OR id IN (SELECT ord FROM lines WHERE product = {17})
SELECT o.id FROM orders o JOIN customers c ON c.id = o.customer WHERE c.mail = {'user17@example.org'} OR c.phone = {'555-99'}
UPDATE orders SET cents = cents + 1 WHERE customer = {17} OR payer = {17}
-- Composite keys
SELECT product FROM lines WHERE (ord, place) IN (({17}, 0), ({170}, 1), ({1700}, 0))
SELECT product FROM lines WHERE (ord = {17} AND place = 0) OR (ord = {170} AND place = 1) OR (ord = {1700} AND place = 0)
SELECT id FROM orders WHERE (tenant, number) IN ((0, {17}), (3, {170}))
DELETE FROM lines WHERE (ord, place) IN (({17}, 0), ({1700}, 1))
-- Optional filters
SELECT id FROM orders WHERE (CAST({17} AS BIGINT) IS NULL OR customer = {17})
SELECT id FROM orders WHERE (CAST({NULL} AS BIGINT) IS NULL OR customer = {17}) AND (CAST({170} AS BIGINT) IS NULL OR payer = {170}) ORDER BY id FETCH FIRST 20 ROWS ONLY
SELECT id FROM live_customers WHERE (CAST({'555-99'} AS VARCHAR(20)) IS NULL OR phone = {'555-99'})
-- Pages
SELECT id FROM orders WHERE created > {5000} OR (created = {5000} AND id > {15001}) ORDER BY created, id FETCH FIRST 20 ROWS ONLY
SELECT id FROM orders WHERE created < {500} OR (created = {500} AND id < {1501}) ORDER BY created DESC, id DESC FETCH FIRST 20 ROWS ONLY
SELECT id FROM orders WHERE (created, id) > ({5000}, {15001}) ORDER BY created, id FETCH FIRST 20 ROWS ONLY
SELECT id FROM orders WHERE state = {'DONE'} ORDER BY created, id FETCH FIRST 20 ROWS ONLY
SELECT id FROM orders WHERE state = {'NEW'} ORDER BY created, id FETCH FIRST 10 ROWS ONLY
SELECT id FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY created, id) n FROM orders) x WHERE n > {20} AND n <= {40} ORDER BY n
SELECT c.id, c.name, COUNT(o.id) FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.id, c.name ORDER BY c.id OFFSET {1} ROWS FETCH FIRST 20 ROWS ONLY
SELECT customer, SUM(cents) FROM orders GROUP BY customer ORDER BY customer DESC FETCH FIRST 20 ROWS ONLY
SELECT DISTINCT customer FROM orders WHERE customer > {17} ORDER BY customer FETCH FIRST 20 ROWS ONLY
SELECT o.id, c.name FROM orders o JOIN customers c ON c.id = o.customer ORDER BY o.created DESC, o.id DESC FETCH FIRST 20 ROWS ONLY
SELECT id, cents FROM orders WHERE (CAST({5000} AS BIGINT) IS NULL OR id > {5000}) ORDER BY id FETCH FIRST 20 ROWS ONLY
SELECT id FROM orders WHERE CAST({5000} AS BIGINT) IS NULL OR created > {5000} OR (created = {5000} AND id > {15001}) ORDER BY created, id FETCH FIRST 20 ROWS ONLY
SELECT cents FROM orders WHERE (CAST({5000} AS BIGINT) IS NULL OR created >= {5000}) AND (CAST({5009} AS BIGINT) IS NULL OR created < {5009})
SELECT id, created FROM orders UNION ALL SELECT id, created FROM old_orders ORDER BY created DESC, id DESC FETCH FIRST 20 ROWS ONLY
SELECT DISTINCT o.id, o.created FROM orders o JOIN lines l ON l.ord = o.id ORDER BY o.created, o.id FETCH FIRST 20 ROWS ONLY
SELECT c.id, COUNT(o.id) FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.id ORDER BY c.mail FETCH FIRST 20 ROWS ONLY
-- Views
SELECT id, name FROM live_customers ORDER BY id DESC OFFSET {1} ROWS FETCH FIRST 20 ROWS ONLY
SELECT id FROM live_customers WHERE id IN ({17}, {171}, {1700}) AND tenant > 0
SELECT id FROM live_customers WHERE mail = {'user17@example.org'} OR phone = {'555-99'}
SELECT id, name FROM order_list ORDER BY created DESC, id DESC FETCH FIRST 20 ROWS ONLY
SELECT id FROM order_list WHERE mail = {'user17@example.org'} ORDER BY id FETCH FIRST 20 ROWS ONLY
SELECT id FROM all_orders ORDER BY created, id OFFSET {1} ROWS FETCH FIRST 20 ROWS ONLY
SELECT SUM(cents) FROM all_orders WHERE customer IN ({17}, {170}) AND cents > 0
SELECT id FROM ranked_orders WHERE customer = {17} AND place <= 3
SELECT customer, cents FROM totals WHERE customer IN ({17}, {170}) AND orders > 1
SELECT customer, cents FROM totals ORDER BY customer FETCH FIRST 20 ROWS ONLY
SELECT c.name, t.cents FROM customers c LEFT JOIN totals t ON t.customer = c.id WHERE c.id = {17}
WITH done AS (SELECT * FROM orders WHERE state = 'DONE') SELECT id FROM done ORDER BY id DESC FETCH FIRST 20 ROWS ONLY
SELECT MAX(id) FROM live_customers
-- IN and EXISTS
SELECT cents FROM orders WHERE id IN (SELECT ord FROM lines WHERE product = {17})
SELECT cents FROM orders o WHERE EXISTS (SELECT 1 FROM lines l WHERE l.ord = o.id AND l.product = {17})
SELECT cents FROM orders o WHERE EXISTS (SELECT 1 FROM lines l JOIN products p ON p.id = l.product WHERE l.ord = o.id AND p.code = {'P17'}) ORDER BY id FETCH FIRST 20 ROWS ONLY
SELECT name FROM customers c WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer = c.id AND EXISTS (SELECT 1 FROM lines l WHERE l.ord = o.id AND l.product = {17}))
SELECT name FROM live_customers c WHERE id IN (SELECT customer FROM orders WHERE state = {'NEW'})
SELECT name FROM live_customers c WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer = c.id AND o.state = {'NEW'})
SELECT id FROM orders WHERE customer = {17} AND id IN (SELECT ord FROM lines WHERE pieces > 0)
SELECT id FROM orders o WHERE customer = {17} AND NOT EXISTS (SELECT 1 FROM lines l WHERE l.ord = o.id)
SELECT pieces FROM lines WHERE (ord, place) IN (SELECT id, 0 FROM orders WHERE customer = {17})
UPDATE orders o SET cents = 0 WHERE EXISTS (SELECT 1 FROM lines l WHERE l.ord = o.id AND l.product = {17})
DELETE FROM lines l WHERE EXISTS (SELECT 1 FROM orders o WHERE o.id = l.ord AND o.customer = {17})
MERGE INTO orders o USING (SELECT DISTINCT ord FROM lines WHERE product = {17}) l ON o.id = l.ord WHEN MATCHED THEN UPDATE SET cents = 0
SELECT id FROM orders o WHERE {17} IN (SELECT l.product FROM lines l WHERE l.ord = o.id)
SELECT pieces FROM lines WHERE (ord, place) IN (VALUES (17, 0), (170, 1))
-- The ends of a range
SELECT COALESCE(MAX(number), 0) + 1 FROM orders WHERE tenant = 2
SELECT MIN(number), MAX(number) FROM orders WHERE tenant = 2 AND number > {17}
SELECT MIN(created), MAX(id) FROM orders WHERE cents > {17}
SELECT c.id, (SELECT MAX(number) FROM orders o WHERE o.tenant = c.tenant) FROM customers c WHERE c.id = {17}
-- Joins that change nothing
SELECT COUNT(o.id) FROM orders o LEFT JOIN customers c ON c.id = o.payer WHERE o.customer = {17}
